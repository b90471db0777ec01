package main

import (
	"encoding/json"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding/gzip"
)

const pushEvents = "/conveyor.source.SourceRouter/Push"

// pusher sends one batch, and waits for its ack. It returns the number of the batch's first record.
type pusher func(template) (first uint64)

// load is a line of the source's input. It has either Seconds, or Pushes and PerSecond.
type load struct {
	Batch             int
	Seconds           float64 // push at the top rate for this time
	Pushes, PerSecond int     // push at a fixed rate
}

type report struct {
	Due         tallies   `json:"due"`
	Seconds     float64   `json:"seconds"`
	LatenciesMs []float64 `json:"latenciesMs,omitempty"`
}

// startSource answers each load with a report, after it has pushed that load and has all acks.
func startSource() func(string) any {
	push, templateOf := connect()
	return func(line string) any {
		var l load
		check(json.Unmarshal([]byte(line), &l))
		if l.PerSecond > 0 {
			return pushAtFixedRate(l, push, templateOf(l.Batch))
		}
		return pushAtTopRate(l, push, templateOf(l.Batch))
	}
}

func connect() (pusher, func(size int) template) {
	var options []grpc.CallOption
	if settings.Gzip {
		options = append(options, grpc.UseCompressor(gzip.Name))
	}
	conn := dial(options...)
	if settings.OTLP {
		return unaryPusher(conn, otlpExport), logsTemplate
	}
	check(awaitPipeline(conn))
	if settings.Unary {
		return unaryPusher(conn, pushEvents), eventsTemplate
	}
	return streamPusher(conn), recordsTemplate
}

// awaitPipeline waits until a push without events succeeds.
func awaitPipeline(conn *grpc.ClientConn) error {
	for start := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		_, err := call(conn, pushEvents, putText(nil, 1, settings.SourceID))
		if err == nil || time.Since(start) > time.Minute {
			return err
		}
	}
}

func unaryPusher(conn *grpc.ClientConn, method string) pusher {
	var mutex sync.Mutex
	var next uint64
	return func(t template) uint64 {
		mutex.Lock()
		first := next
		next += uint64(t.size())
		request := t.fill(first)
		mutex.Unlock()
		must(call(conn, method, request))
		return first
	}
}

// addBatch adds each record of an acked batch to the sinks that must have it.
func (due *tallies) addBatch(first uint64, size int) {
	for i := range size {
		record := tally{1, first + uint64(i)}
		due[0].add(record)
		if settings.Condition != "" {
			due[regionalSinkOf(i)].add(record)
		}
	}
}

// pushAtTopRate keeps a fixed number of batches in flight.
func pushAtTopRate(l load, push pusher, t template) (r report) {
	var mutex sync.Mutex
	var workers sync.WaitGroup
	start := time.Now()
	for range settings.InFlight {
		workers.Go(func() {
			for time.Since(start).Seconds() < l.Seconds {
				first := push(t)
				mutex.Lock()
				r.Due.addBatch(first, t.size())
				mutex.Unlock()
			}
		})
	}
	workers.Wait()
	r.Seconds = time.Since(start).Seconds()
	return r
}

// pushAtFixedRate starts each push at its planned time, even if earlier pushes have no ack. Each latency counts
// from the planned time, so a pause shows in every push that it delays.
func pushAtFixedRate(l load, push pusher, t template) (r report) {
	var mutex sync.Mutex
	var pushes sync.WaitGroup
	start := time.Now()
	for n := range l.Pushes {
		planned := start.Add(time.Duration(n) * time.Second / time.Duration(l.PerSecond))
		sleepUntil(planned)
		pushes.Go(func() {
			first := push(t)
			latency := time.Since(planned)
			mutex.Lock()
			defer mutex.Unlock()
			r.Due.addBatch(first, t.size())
			r.LatenciesMs = append(r.LatenciesMs, 1000*latency.Seconds())
		})
	}
	pushes.Wait()
	r.Seconds = time.Since(start).Seconds()
	return r
}

// sleepUntil uses the kernel's timer, because time.Sleep can add a millisecond to each latency.
func sleepUntil(moment time.Time) {
	for left := time.Until(moment); left > 0; left = time.Until(moment) {
		duration := syscall.NsecToTimespec(left.Nanoseconds())
		_ = syscall.Nanosleep(&duration, nil) // after a signal, the loop sleeps again
	}
}
