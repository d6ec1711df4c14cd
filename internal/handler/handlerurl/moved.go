package handlerurl

import "github.com/logbraid/logbraid/internal/handler"

// The kinds that write files.
const (
	File = handler.File
	JSON = handler.JSON
)
