// Code generated from proto/bounds.json. DO NOT EDIT.

package memory

const inputBytesMax = 4096000
