package main

import (
	"encoding/binary"
	"iter"
)

// field reads the first protobuf field of a message. The value of a varint is its bytes.
func field(message []byte) (number int, value, rest []byte) {
	tag, n := binary.Uvarint(message)
	message = message[n:]
	var size int
	switch tag & 7 {
	case 0:
		_, size = binary.Uvarint(message)
	case 1:
		size = 8
	case 2:
		length, n := binary.Uvarint(message)
		size, message = int(length), message[n:]
	case 5:
		size = 4
	default:
		panic("malformed message")
	}
	return int(tag >> 3), message[:size], message[size:]
}

// each yields the values of a repeated field.
func each(message []byte, wanted int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(message) > 0 {
			number, value, rest := field(message)
			if number == wanted && !yield(value) {
				return
			}
			message = rest
		}
	}
}

// get returns the value of a field, or nil.
func get(message []byte, wanted int) []byte {
	for value := range each(message, wanted) {
		return value
	}
	return nil
}

func getVarint(message []byte, wanted int) uint64 {
	value, _ := binary.Uvarint(get(message, wanted))
	return value
}

func putBytes(message []byte, number int, value []byte) []byte {
	message = binary.AppendUvarint(message, uint64(number)<<3|2)
	message = binary.AppendUvarint(message, uint64(len(value)))
	return append(message, value...)
}

func putText(message []byte, number int, value string) []byte {
	return putBytes(message, number, []byte(value))
}

func putVarint(message []byte, number int, value uint64) []byte {
	message = binary.AppendUvarint(message, uint64(number)<<3)
	return binary.AppendUvarint(message, value)
}

// putEntry appends an entry of a map.
func putEntry(message []byte, number int, name string, value []byte) []byte {
	return putBytes(message, number, putBytes(putText(nil, 1, name), 2, value))
}
