/** Goal: each release and this version read each other's snapshots, although only one of them knows timelines. */
import { assertEquals } from "@std/assert";
import {
  decodeHead,
  encodeHead,
} from "../../lib/metadata/consensus/replicated_head.ts";
import { emptyTimeline } from "../../lib/metadata/consensus/timeline.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";

const head = {
  atMs: 1_000,
  level: 0,
  members: [{ id: 1, address: "http://one:1", removed: false }],
  requests: [["0a0b", "0c"] as const],
  timeline: { starts: [{ index: 2, term: 2 ** 40, atMs: 500 }], end: 9 },
};

async function* sent(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

for (
  const release of [
    "65e7f5e",
    "25c9b68",
    "d4ace07",
    "ad00571",
    "7948727",
    "4a8bf918",
  ]
) {
  testOrSkip(
    await releaseMissing(release),
    `the head of a snapshot loses only its timeline in ${release}`,
    async () => {
      const folder = release === "65e7f5e" ? "lib" : "lib/metadata";
      const released = await import(
        `${await packageOf(release)}${folder}/consensus/replicated_head.ts`
      );
      const read = await released.decodeHead(sent(encodeHead(head)), 0);
      const requests: (readonly [string, string])[] = [];
      const rest = await decodeHead(
        sent(released.encodeHead(read)),
        0,
        (key, answer) => requests.push([key, answer.toHex()]),
      );
      assertEquals({ ...rest, requests }, {
        ...head,
        timeline: emptyTimeline,
      });
    },
  );
}
