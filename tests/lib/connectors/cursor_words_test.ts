/** The acceptance suite checks the words for real cursors. These are the forms that it does not reach. */
import { assertEquals } from "@std/assert";
import { wordsOf } from "../../../lib/connectors/connectors.ts";

Deno.test("wordsOf() says where a connector resumes", () => {
  const expected = {
    "nats orders 17 > start": "at the start of stream orders",
    "nats orders 17 > 41 0": "after message 41 of stream orders",
    "buffer 17 0 0 0 ab12": "at the start of the buffer",
    "buffer 17 9 1700000000000000000 3":
      "in batch 9 of the buffer, stored 2023-11-14T22:13:20Z",
    "redis mark 0-0 0": "at the start of the stream",
    '{"origin":"x","after":["secret key"]}\npostgres:7:1:shop:s@4294967551:9:0':
      "in the transaction that commits at LSN 1/FF of slot s",
    "file:abc 1-2:0:0:0:0:0:0": "at the start of the files",
    "file:abc;1.0.a.5 1-2:0:30:3:0:0:0 3-4:0:8:1:0:0:0":
      "after 10 whole files, and 4 lines (38 bytes) of 2 files",
    "file:abc 1-2:0:68719476741:3:0:900:0": "after 3 lines of 1 file",
    "s3:abc;1.0.2.5 1 a-1!,b-2 c-3 100 7":
      "after 3 whole objects, and 7 lines of the next",
    "s3:abc -1 ": "after 0 whole objects",
    'function:3:"secret"': "after page 3",
    "function:1798761600000:": "after the poll of 2027-01-01T00:00:00Z",
    "generate:12": "after record 12",
  };
  for (const [cursor, words] of Object.entries(expected)) {
    assertEquals(wordsOf(cursor), words);
  }
});

Deno.test("wordsOf() does not show the cursor of a service", () => {
  assertEquals(wordsOf("page?token=secret"), undefined);
});
