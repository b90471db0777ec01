/** Goal: each release and this version read each other's snapshots, although only one of them knows timelines. */
import { assertEquals } from "@std/assert";
import {
  decodeHead,
  encodeHead,
} from "../../lib/metadata/consensus/replicated_head.ts";
import { emptyTimeline } from "../../lib/metadata/consensus/timeline.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  fifthRelease,
  firstRelease,
  fourthRelease,
  packageOf,
  releaseMissing,
  secondRelease,
  sixthRelease,
  thirdRelease,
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
    firstRelease,
    secondRelease,
    thirdRelease,
    fourthRelease,
    fifthRelease,
    sixthRelease,
  ]
) {
  testOrSkip(
    await releaseMissing(release),
    `the head of a snapshot loses only its timeline in ${release}`,
    async () => {
      const folder = release === firstRelease ? "lib" : "lib/metadata";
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
