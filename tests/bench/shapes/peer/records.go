package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

const (
	partitions = 8
	// Each payload begins with this text and the digits of its number.
	payloadStart = `{"id":"`
	digits       = 16
	// From here on a sequence number takes five bytes, so that it can be written over.
	firstSequence = 1 << 28
)

var random = rand.New(rand.NewPCG(1, 2))

func putDigits(place []byte, number uint64) {
	for i := digits - 1; i >= 0; i-- {
		place[i] = byte('0' + number%10)
		number /= 10
	}
}

func readDigits(place []byte) (number uint64) {
	for _, digit := range place[:digits] {
		number = number*10 + uint64(digit-'0')
	}
	return number
}

// regionalSinkOf is the index of the sink whose condition matches record i of a batch.
func regionalSinkOf(i int) int { return 1 + i*7/3%2 }

func regionOf(i int) string { return []string{1: "eu", 2: "us"}[regionalSinkOf(i)] }

func keyOf(i int) string { return fmt.Sprintf("customer-%06d", i%settings.Keys) }

// payloadOf is an order in JSON.
func payloadOf(i int) []byte {
	words := strings.Fields("red green blue small large cotton steel gift express return box lamp chair cable")
	order := fmt.Appendf(nil, `%s%0*d","customer":%d,`, payloadStart, digits, 0, random.IntN(1e6))
	order = fmt.Appendf(order, `"region":%q,"total":%.2f,"paid":true,`, regionOf(i), random.Float64()*500)
	order = fmt.Appendf(order, `"items":[{"sku":"A%d","count":%d}],"note":"`, random.IntN(1e5), 1+random.IntN(9))
	for len(order) < settings.Bytes {
		order = fmt.Appendf(order, "%s %d ", words[random.IntN(len(words))], random.IntN(1000))
	}
	return append(order[:settings.Bytes-2], `"}`...)
}

type entry struct{ name, value string }

func metadataOf(i int) (entries []entry) {
	switch region := regionOf(i); settings.Condition {
	case "metadata":
		entries = append(entries, entry{"region", region})
	case "sparse":
		entries = append(entries, entry{region + "_region", region})
	}
	if hasLookup() {
		entries = append(entries, entry{"customer", strconv.Itoa(100_000 + i)})
	}
	return entries
}

// putContent appends the fields that Record and FreshEvent have in common.
func putContent(record []byte, i int) []byte {
	if settings.Keys > 0 {
		record = putText(record, 3, keyOf(i))
	}
	record = putBytes(record, 4, payloadOf(i))
	for _, it := range metadataOf(i) {
		record = putEntry(record, 5, it.name, []byte(it.value))
	}
	return record
}

// template is a request whose numbers are written over for each batch. The other fields are slices of it.
type template struct {
	request, batchID    []byte
	payloads, sequences [][]byte
}

func (t template) size() int { return len(t.payloads) }

// fill returns a request whose records are numbered from first on.
func (t template) fill(first uint64) []byte {
	if t.batchID != nil {
		putDigits(t.batchID, first)
	}
	for i, sequence := range t.sequences {
		binary.PutUvarint(sequence, firstSequence+first+uint64(i))
	}
	for i, payload := range t.payloads {
		putDigits(payload[len(payloadStart):], first+uint64(i))
	}
	return bytes.Clone(t.request)
}

// recordsTemplate is a message of the stream PushRecords.
func recordsTemplate(size int) template {
	batch := putBytes(nil, 1, make([]byte, digits))
	for i := range size {
		id := putText(nil, 1, settings.SourceID)
		if partition := i % partitions; partition > 0 {
			id = putVarint(id, 2, uint64(partition))
		}
		id = putVarint(id, 3, firstSequence)
		batch = putBytes(batch, 2, putContent(putBytes(nil, 1, id), i))
	}
	t := template{request: putBytes(nil, 1, batch)}
	batch = get(t.request, 1)
	t.batchID = get(batch, 1)
	for record := range each(batch, 2) {
		t.sequences = append(t.sequences, get(get(record, 1), 3))
		t.payloads = append(t.payloads, get(record, 4))
	}
	return t
}

// eventsTemplate is a request of the call Push.
func eventsTemplate(size int) template {
	t := template{request: putText(nil, 1, settings.SourceID)}
	for i := range size {
		t.request = putBytes(t.request, 2, putContent(nil, i))
	}
	for event := range each(t.request, 2) {
		t.payloads = append(t.payloads, get(event, 4))
	}
	return t
}

// logsTemplate is an export of OTLP. Keys and metadata are attributes of the log records.
func logsTemplate(size int) template {
	const timeTag, timeNs = 0x09, 1_700_000_000_000_000_000
	var scope []byte
	for i := range size {
		record := binary.LittleEndian.AppendUint64([]byte{timeTag}, timeNs)
		record = putBytes(record, 5, putBytes(nil, 1, payloadOf(i)))
		attributes := metadataOf(i)
		if settings.Keys > 0 {
			attributes = append(attributes, entry{"key", keyOf(i)})
		}
		for _, it := range attributes {
			record = putEntry(record, 6, it.name, putText(nil, 1, it.value))
		}
		scope = putBytes(scope, 2, record)
	}
	t := template{request: putBytes(nil, 1, putBytes(nil, 2, scope))}
	eachLogBody(t.request, func(body []byte) { t.payloads = append(t.payloads, body) })
	return t
}

// eachLogBody reads an export with one resource and one scope.
func eachLogBody(request []byte, visit func(body []byte)) {
	for record := range each(get(get(request, 1), 2), 2) {
		visit(get(get(record, 5), 1))
	}
}
