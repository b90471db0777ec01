import { assertThrows } from "@std/assert";
import { ConnectionError } from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  answersWaitingMax,
  emptyFramesMax,
  PeerLimits,
  streamResetsMax,
  streamResetsPerSecond,
} from "../../../../../../lib/core/net/http2/protocol/peer_limits.ts";

function times(count: number, act: () => void): void {
  for (let i = 0; i < count; i++) act();
}

Deno.test("PeerLimits allows a burst of resets, and a rate over time", () => {
  const limits = new PeerLimits();
  times(streamResetsMax, () => limits.countReset(5));
  assertThrows(() => limits.countReset(5), ConnectionError, "resets");
  const patient = new PeerLimits();
  for (let second = 0; second < 100; second++) {
    times(streamResetsPerSecond, () => patient.countReset(second * 1_000));
  }
});

Deno.test("PeerLimits limits empty frames, and answers that the peer does not read", () => {
  const limits = new PeerLimits();
  times(emptyFramesMax, () => limits.countEmptyFrame(0));
  assertThrows(
    () => limits.countEmptyFrame(0),
    ConnectionError,
    "without effect",
  );
  times(answersWaitingMax, () => limits.countAnswer());
  limits.answersWritten(limits.takeAnswers());
  times(answersWaitingMax, () => limits.countAnswer());
  assertThrows(() => limits.countAnswer(), ConnectionError, "read");
});
