import { assertEquals, assertThrows } from "@std/assert";
import {
  HpackDecoder,
  HpackError,
} from "../../../../../../lib/core/net/http2/hpack/decoder.ts";
import { HpackEncoder } from "../../../../../../lib/core/net/http2/hpack/encoder.ts";
import { hexBytes } from "../../../../../fixtures/net/hex.ts";
import { fuzzHeaderBlocks } from "./hpack_fuzz.ts";

const bounds = { tableBytes: 4_096, listBytes: 65_536, fields: 100 };

/** Decodes the blocks with one decoder. Returns the fields of each as lines. */
function decodedLines(...blocks: string[]): string[][] {
  const decoder = new HpackDecoder(bounds);
  return blocks.map((hex) => {
    const { fields } = decoder.decode(hexBytes(hex));
    return fields.flatMap((name, i) =>
      i % 2 === 0 ? [`${name}: ${fields[i + 1]}`] : []
    );
  });
}

// RFC 7541, appendix C.
const requests = [
  [
    ":method: GET",
    ":scheme: http",
    ":path: /",
    ":authority: www.example.com",
  ],
  [
    ":method: GET",
    ":scheme: http",
    ":path: /",
    ":authority: www.example.com",
    "cache-control: no-cache",
  ],
  [
    ":method: GET",
    ":scheme: https",
    ":path: /index.html",
    ":authority: www.example.com",
    "custom-key: custom-value",
  ],
];
const responses = [
  [
    ":status: 302",
    "cache-control: private",
    "date: Mon, 21 Oct 2013 20:13:21 GMT",
    "location: https://www.example.com",
  ],
  [
    ":status: 307",
    "cache-control: private",
    "date: Mon, 21 Oct 2013 20:13:21 GMT",
    "location: https://www.example.com",
  ],
  [
    ":status: 200",
    "cache-control: private",
    "date: Mon, 21 Oct 2013 20:13:22 GMT",
    "location: https://www.example.com",
    "content-encoding: gzip",
    "set-cookie: foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1",
  ],
];

Deno.test("HpackDecoder reads the example fields of RFC 7541", () => {
  assertEquals(
    decodedLines(
      "400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572",
      "040c 2f73 616d 706c 652f 7061 7468",
      "1008 7061 7373 776f 7264 0673 6563 7265 74",
      "82 be",
    ),
    [
      ["custom-key: custom-header"],
      [":path: /sample/path"],
      ["password: secret"],
      [":method: GET", "custom-key: custom-header"],
    ],
  );
});

Deno.test("HpackDecoder reads the example requests of RFC 7541", () => {
  assertEquals(
    decodedLines(
      "8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d",
      "8286 84be 5808 6e6f 2d63 6163 6865",
      "8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65",
    ),
    requests,
  );
  assertEquals(
    decodedLines(
      "8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff",
      "8286 84be 5886 a8eb 1064 9cbf",
      "8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf",
    ),
    requests,
  );
});

Deno.test("HpackDecoder reads the example responses of RFC 7541 with a table of 256 bytes", () => {
  assertEquals(
    decodedLines(
      `3fe1 01
       4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81
       66e0 82a6 2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3`,
      "4883 640e ffc1 c0bf",
      `88c1 6196 d07a be94 1054 d444 a820 0595 040b 8166 e084 a62d 1bff c05a
       839b d9ab 77ad 94e7 821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36
       72c1 ab27 0fb5 291f 9587 3160 65c0 03ed 4ee5 b106 3d50 07`,
    ),
    responses,
  );
});

Deno.test("HpackDecoder refuses malformed blocks", () => {
  const broken: readonly (readonly [what: string, hex: string])[] = [
    ["index 0", "80"],
    ["an index past the table", "be"],
    ["a name with an index past the table", "7e 00"],
    ["a text without length", "40"],
    ["a name without value", "40 01 61"],
    ["a text that is longer than the block", "40 01 61 05 61"],
    ["an integer that does not end", "ff ff"],
    ["an integer of more than 4 further bytes", "ff 80 80 80 80 00"],
    ["wrong Huffman code", "40 81 06 00"],
    ["a table of 4,097 bytes", "3f e2 1f"],
    ["a table size after a field", "82 20"],
  ];
  for (const [what, hex] of broken) {
    const decoder = new HpackDecoder(bounds);
    assertThrows(() => decoder.decode(hexBytes(hex)), HpackError, "", what);
  }
});

Deno.test("HpackDecoder continues after an oversized block", () => {
  const encoder = new HpackEncoder();
  const decoder = new HpackDecoder({ ...bounds, listBytes: 200, fields: 3 });
  // Exactly 3 fields and 200 bytes.
  const most = ["a", "1", "b", "2", "c", "x".repeat(99)];
  assertEquals(decoder.decode(encoder.encode(most)), {
    fields: most,
    isTooLarge: false,
  });
  const tooLarge = { fields: [], isTooLarge: true };
  const longer = ["a", "1", "b", "2", "c", "x".repeat(100)];
  assertEquals(decoder.decode(encoder.encode(longer)), tooLarge);
  const more = ["a", "1", "b", "2", "d", "3", "e", "4"];
  assertEquals(decoder.decode(encoder.encode(more)), tooLarge);
  const next = ["e", "4", "c", "x".repeat(100)];
  assertEquals(decoder.decode(encoder.encode(next)), {
    fields: next,
    isTooLarge: false,
  });
});

Deno.test("HpackDecoder refuses a small block with large content, and keeps no memory of it", () => {
  const decoder = new HpackDecoder(bounds);
  // A field of 4,000 bytes enters the table, and 10,000 more bytes repeat it.
  const entry = [0x40, 1, 0x61, 0x7f, 0xa1, 0x1e, ...Array(4_000).fill(0x78)];
  assertEquals(decoder.decode(Uint8Array.from(entry)).fields[1]?.length, 4_000);
  assertEquals(decoder.decode(new Uint8Array(10_000).fill(0xbe)), {
    fields: [],
    isTooLarge: true,
  });
});

Deno.test("fuzzHeaderBlocks() finds no fault in 10,000 inputs", () => {
  const { accepted, refused, tooLarge } = fuzzHeaderBlocks({
    inputs: 10_000,
    seed: 1,
  });
  assertEquals(
    [accepted > 1_000, refused > 1_000, tooLarge > 100],
    [true, true, true],
    `${accepted} accepted, ${refused} refused, ${tooLarge} too large`,
  );
});
