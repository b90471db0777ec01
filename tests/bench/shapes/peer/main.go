// The source and the services of the bench of shapes: `peer ROLE SETTINGS`. They work on the bytes of their
// messages, so that they take little CPU time from the measured process.
//
// A peer prints "ready", and then answers each line of its input with one line of JSON.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
)

// shape has the fields of Shape in ../shapes.ts that a peer needs.
type shape struct {
	InFlight, Bytes, Keys          int
	Service, Condition             string
	Unary, DropsRepeats, Gzip, TLS bool
}

var settings struct {
	shape
	OTLP                      bool     // speak the Collector's protocol
	Listen                    []string // the address of a service, or of each sink
	Target                    string   // where the peer sends its records
	SourceID, Token           string
	CAFile, CertFile, KeyFile string
}

// tally counts records, and adds up their numbers.
type tally struct {
	Records uint64 `json:"records"`
	Sum     uint64 `json:"sum,string"`
}

func (t *tally) add(other tally) {
	t.Records += other.Records
	t.Sum += other.Sum
}

// tallies has one tally for each sink: all, eu and us.
type tallies [3]tally

func main() {
	roles := map[string]func() func(line string) any{
		"source":  startSource,
		"service": startService,
		"sink":    startSinks,
	}
	if len(os.Args) != 3 || roles[os.Args[1]] == nil {
		log.Fatal("usage: peer source|service|sink SETTINGS")
	}
	log.SetPrefix(os.Args[1] + ": ")
	check(json.Unmarshal([]byte(os.Args[2]), &settings))
	answer := roles[os.Args[1]]()
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(answer(lines.Text())))
	}
}

// check ends the peer at any error, because a run with errors has no valid figures.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
