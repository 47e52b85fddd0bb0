// Package report prints the lines that the failover test reads. Its README describes them.
package report

import (
	"encoding/json"
	"log"
	"os"
	"time"
)

// Period is the time between two reports of a kind.
const Period = 200 * time.Millisecond

// Cache reports the values in a client's cache by name.
func Cache(values map[string]string) {
	printLine(map[string]any{"cache": values})
}

// Leading reports that this replica was the leader at a time.
func Leading(at time.Time) {
	printLine(map[string]any{"leading": at.UnixMilli()})
}

func printLine(line any) {
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}
