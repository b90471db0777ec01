import { assertEquals } from "@std/assert";
import {
  commitNoticeMs,
  CommitNotices,
} from "../../../../../lib/core/cluster/consensus/commit_notices.ts";
import type { Message } from "../../../../../lib/core/cluster/raft/types.ts";
import {
  append,
  heartbeat,
} from "../../../../fixtures/consensus/raft_messages.ts";

const notice = (to: number, commit: number): Message => ({
  ...append(1, to, commit, 0, 0),
  commit,
});
const entries = (to: number): Message => append(1, to, 7, 2, 10);

/** Notices whose delay ends when `pass` is called. */
function start(): {
  notices: CommitNotices;
  sent: Message[];
  waits: number[];
  pass: () => void;
} {
  const sent: Message[] = [];
  const waits: number[] = [];
  let work: (() => void) | undefined;
  const notices = new CommitNotices({
    soon: () => {},
    after: (ms, then) => {
      waits.push(ms);
      work = then;
      return () => work = undefined;
    },
  }, (messages) => sent.push(...messages));
  return { notices, sent, waits, pass: () => work?.() };
}

Deno.test("delay() keeps the latest notice for each peer, and sends it after a short delay", () => {
  const { notices, sent, waits, pass } = start();
  assertEquals(notices.delay([notice(2, 5), notice(3, 5)]), []);
  assertEquals(notices.delay([notice(2, 6)]), []);
  assertEquals(waits, [commitNoticeMs]);
  pass();
  assertEquals(sent, [notice(2, 6), notice(3, 5)]);
  pass();
  assertEquals(sent.length, 2);
  notices.delay([notice(2, 7)]);
  assertEquals(waits.length, 2);
});

Deno.test("delay() drops a notice if an append to the same peer follows", () => {
  const { notices, sent, pass } = start();
  notices.delay([notice(2, 5), notice(3, 5)]);
  assertEquals(notices.delay([entries(2)]), [entries(2)]);
  pass();
  assertEquals(sent, [notice(3, 5)]);
});

Deno.test("delay() delays a notice fully, also after an append replaced earlier ones", () => {
  const { notices, sent, waits, pass } = start();
  notices.delay([notice(2, 5)]);
  notices.delay([entries(2)]);
  pass();
  notices.delay([notice(2, 7)]);
  assertEquals(waits, [commitNoticeMs, commitNoticeMs]);
  assertEquals(sent, []);
  pass();
  assertEquals(sent, [notice(2, 7)]);
});

Deno.test("delay() returns all other messages in order", () => {
  const { notices } = start();
  const messages = [heartbeat(1, 2, 4), entries(3), heartbeat(1, 3, 4)];
  const mixed = [messages[0]!, notice(2, 5), messages[1]!, messages[2]!];
  assertEquals(notices.delay(mixed), messages);
});

Deno.test("close() drops delayed notices, and flush() sends them at once", () => {
  const { notices, sent, pass } = start();
  notices.delay([notice(2, 5)]);
  notices.close();
  pass();
  assertEquals(sent, []);
  notices.delay([notice(2, 6)]);
  notices.flush();
  pass();
  assertEquals(sent, [notice(2, 6)]);
});
