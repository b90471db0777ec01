package main

import (
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding/gzip"
)

const pushEvents = "/conveyor.source.SourceRouter/Push"

// pusher sends one batch, and waits for its ack. It returns the number of the batch's first record.
type pusher func() (first uint64)

type report struct {
	Due     tallies `json:"due"`
	Seconds float64 `json:"seconds"`
	P50Ms   float64 `json:"p50Ms"`
}

// startSource answers a line such as "3s" with a report, after it has pushed for that time and has all acks.
func startSource() func(string) any {
	push := connect()
	return func(line string) any { return pushFor(must(time.ParseDuration(line)), push) }
}

func connect() pusher {
	var options []grpc.CallOption
	if settings.Gzip {
		options = append(options, grpc.UseCompressor(gzip.Name))
	}
	conn := dial(options...)
	if settings.OTLP {
		return unaryPusher(conn, otlpExport, logsTemplate())
	}
	check(awaitPipeline(conn))
	if settings.Unary {
		return unaryPusher(conn, pushEvents, eventsTemplate())
	}
	return streamPusher(conn)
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

func unaryPusher(conn *grpc.ClientConn, method string, t template) pusher {
	var mutex sync.Mutex
	var next uint64
	return func() uint64 {
		mutex.Lock()
		first := next
		next += uint64(settings.Batch)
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

func pushFor(duration time.Duration, push pusher) report {
	var (
		mutex     sync.Mutex
		due       tallies
		latencies []time.Duration
		workers   sync.WaitGroup
	)
	start := time.Now()
	for range settings.InFlight {
		workers.Go(func() {
			for time.Since(start) < duration {
				sent := time.Now()
				first := push()
				mutex.Lock()
				latencies = append(latencies, time.Since(sent))
				due.addBatch(first, settings.Batch)
				mutex.Unlock()
			}
		})
	}
	workers.Wait()
	seconds := time.Since(start).Seconds()
	slices.Sort(latencies)
	return report{due, seconds, 1000 * latencies[len(latencies)/2].Seconds()}
}
