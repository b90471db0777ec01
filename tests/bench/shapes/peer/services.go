package main

import (
	"bytes"
	"log"
	"sync"
)

const (
	// The status of a record that is transformed, found, written or accepted.
	success = 1
	// What the lookup finds.
	customerName = "Ada of the lamp shop"
)

func hasLookup() bool { return settings.Service == "lookup" || settings.Service == "cached" }

// startService serves the stage between the source and the sinks.
func startService() func(string) any {
	address := settings.Listen[0]
	switch {
	case settings.OTLP:
		// The Collector takes no records from an answer, so they go to its second receiver.
		conn := dial()
		handBack := func(request []byte) []byte { return must(call(conn, otlpExport, request)) }
		serve(address, otlpService, methods{"Export": handBack})
	case hasLookup():
		serve(address, "conveyor.lookup.LookupService", methods{"BatchLookup": lookUp})
	default:
		serve(address, "conveyor.transform.TransformService", methods{"ProcessBatch": transform})
	}
	return func(string) any { return nil }
}

// startResult writes the id of a record and its status over buffer.
func startResult(buffer, record []byte) []byte {
	return putVarint(putBytes(buffer[:0], 1, get(record, 1)), 2, success)
}

// transform hands each record on as it is.
func transform(request []byte) []byte {
	answer := make([]byte, 0, len(request)*5/4)
	var result []byte
	for record := range each(get(request, 2), 2) {
		result = putBytes(startResult(result, record), 3, record)
		answer = putBytes(answer, 2, result)
	}
	return answer
}

// lookUp finds two values for each record.
func lookUp(request []byte) []byte {
	found := putEntry(nil, 3, "name", []byte(customerName))
	found = putEntry(found, 3, "tier", []byte("gold"))
	answer := make([]byte, 0, len(request)/3)
	var result []byte
	for record := range each(request, 2) {
		result = append(startResult(result, record), found...)
		answer = putBytes(answer, 2, result)
	}
	return answer
}

type sink struct {
	mutex  sync.Mutex
	stored tally
}

// startSinks answers the line "count" with each sink's tally since the last such line. Between the lines
// "stall" and "go on", the sinks answer no call.
func startSinks() func(string) any {
	var sinks [len(tallies{})]sink
	for i := range sinks {
		sinks[i].serveAt(settings.Listen[i])
	}
	return func(line string) any {
		var stored tallies
		for i := range sinks {
			switch s := &sinks[i]; line {
			case "stall":
				s.mutex.Lock()
			case "go on":
				s.mutex.Unlock()
			case "count":
				stored[i] = s.takeTally()
			}
		}
		return stored
	}
}

func (s *sink) serveAt(address string) {
	if settings.OTLP {
		serve(address, otlpService, methods{"Export": s.export})
		return
	}
	answers := methods{"WriteBatch": s.writeBatch}
	if settings.DropsRepeats {
		answers["GetCapacity"] = func([]byte) []byte { return putVarint(nil, 21, 1) }
	}
	serve(address, "conveyor.sink.SinkService", answers)
}

func (s *sink) takeTally() (taken tally) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	taken, s.stored = s.stored, tally{}
	return taken
}

func (s *sink) store(batch tally) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.stored.add(batch)
}

func tallyOf(payload []byte) tally { return tally{1, readDigits(payload[len(payloadStart):])} }

func (s *sink) writeBatch(request []byte) []byte {
	if hasLookup() && !bytes.Contains(request, []byte(customerName)) {
		log.Fatal("a batch lacks the values of the lookup")
	}
	answer := putVarint(make([]byte, 0, len(request)/6), 2, success)
	var batch tally
	var result []byte
	for record := range each(get(request, 2), 2) {
		batch.add(tallyOf(get(record, 4)))
		result = startResult(result, record)
		answer = putBytes(answer, 3, result)
	}
	s.store(batch)
	return answer
}

func (s *sink) export(request []byte) []byte {
	var batch tally
	eachLogBody(request, func(body []byte) { batch.add(tallyOf(body)) })
	s.store(batch)
	return nil
}
