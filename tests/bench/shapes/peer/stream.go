package main

import (
	"log"
	"sync"

	"google.golang.org/grpc"
)

// pushStream is a call of PushRecords. It sends only as many records as the router has given credits for.
type pushStream struct {
	stream  grpc.ClientStream
	unacked sync.Map // the number of a batch's first record -> a *sync.WaitGroup of its records

	sending sync.Mutex
	next    uint64

	credited *sync.Cond
	credits  int
}

func streamPusher(conn *grpc.ClientConn) pusher {
	kind := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	p := &pushStream{
		stream:   must(conn.NewStream(callContext(), kind, "/conveyor.source.SourceRouter/PushRecords")),
		credited: sync.NewCond(&sync.Mutex{}),
	}
	go p.receive()
	return p.push
}

func (p *pushStream) push(t template) uint64 {
	p.takeCredits(t.size())
	var records sync.WaitGroup
	records.Add(t.size())

	p.sending.Lock()
	first := p.next
	p.next += uint64(t.size())
	p.unacked.Store(first, &records)
	check(p.stream.SendMsg(t.fill(first)))
	p.sending.Unlock()

	records.Wait()
	p.unacked.Delete(first)
	return first
}

func (p *pushStream) takeCredits(count int) {
	p.credited.L.Lock()
	defer p.credited.L.Unlock()
	for p.credits < count {
		p.credited.Wait()
	}
	p.credits -= count
}

func (p *pushStream) addCredits(credits int) {
	p.credited.L.Lock()
	defer p.credited.L.Unlock()
	p.credits += credits
	p.credited.Broadcast()
}

func (p *pushStream) receive() {
	for {
		var answer []byte
		check(p.stream.RecvMsg(&answer))
		for ack := range each(answer, 1) {
			p.settle(ack)
		}
		for grant := range each(answer, 3) {
			p.addCredits(int(getVarint(grant, 1)))
		}
	}
}

func (p *pushStream) settle(ack []byte) {
	records, found := p.unacked.Load(readDigits(get(ack, 1)))
	if !found {
		log.Fatalf("batch %s got an ack, but is not in flight", get(ack, 1))
	}
	count := 0
	for result := range each(ack, 2) {
		if status := getVarint(result, 2); status != success {
			log.Fatalf("a record got the status %d", status)
		}
		count++
	}
	records.(*sync.WaitGroup).Add(-count)
}
