// Code generated from proto/bounds.json. DO NOT EDIT.

package worker

const outputNameLengthMax = 100
const outputBytesMax = 65536
const outputsPerCallMax = 1000
const outputRepetitionMax = 10000
