// Code generated from proto/bounds.json. DO NOT EDIT.

package outbox

const jobTypeLengthMax = 128
const idLengthMax = 256
const sequenceLengthMax = 200
const queueLengthMax = 100
const tagLengthMax = 100
const tagsMax = 10
const timeMsMax = 253402300799999
