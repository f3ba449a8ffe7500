package worker

import (
	"errors"
	"fmt"
)

// stackTrace returns what an error says with %+v beyond its message, which is how packages such as
// pkg/errors print their stack. It is empty for plain errors. A panic has its stack in the message.
func stackTrace(err error) string {
	for range causesMax {
		if _, isFormatter := err.(fmt.Formatter); isFormatter {
			if text := fmt.Sprintf("%+v", err); text != err.Error() {
				return shortened(text)
			}
		}
		err = errors.Unwrap(err)
	}
	return ""
}

// causesMax is the number of wrapped errors that are asked for a stack.
const causesMax = 10
