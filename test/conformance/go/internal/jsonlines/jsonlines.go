// Package jsonlines connects a reference program to its test: one JSON request and one JSON response per line.
package jsonlines

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
)

// Serve answers each request on the standard input until it ends. An error is a fault of the test, and ends the
// program; a rejection by the library belongs in the response.
func Serve[Request, Response any](answer func(Request) (Response, error)) {
	requests, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for index := 0; ; index++ {
		var request Request
		if err := requests.Decode(&request); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatalf("request %d: %v", index, err)
		}
		response, err := answer(request)
		if err == nil {
			err = responses.Encode(response)
		}
		if err != nil {
			log.Fatalf("request %d: %v", index, err)
		}
	}
}
