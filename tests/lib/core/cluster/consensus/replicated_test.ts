import { assert, assertEquals, assertRejects } from "@std/assert";
import { encodeEnvelope } from "../../../../../lib/core/cluster/consensus/envelope.ts";
import { encodeMembershipContext } from "../../../../../lib/core/cluster/consensus/membership_context.ts";
import { Replicated } from "../../../../../lib/core/cluster/consensus/replicated.ts";
import { RequestTable } from "../../../../../lib/core/cluster/consensus/request_table.ts";
import type {
  StateMachine,
} from "../../../../../lib/core/cluster/consensus/state_machine.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { encodeConfChange } from "../../../../../lib/core/cluster/raft/conf_change.ts";
import type { Entry } from "../../../../../lib/core/cluster/raft/types.ts";
import type {
  AppliedAt,
  Restoration,
} from "../../../../../lib/core/cluster/state/types.ts";

/** Counts commands, and records the time of each. */
class Counter implements StateMachine<string> {
  count = 0;
  readonly times: AppliedAt[] = [];

  apply(
    command: Uint8Array,
    at: AppliedAt,
  ): { answer: Uint8Array; events: string[] } {
    this.count += command[0]!;
    this.times.push(at);
    return { answer: new Uint8Array([this.count]), events: [`${this.count}`] };
  }

  snapshot(): Iterable<Uint8Array> {
    return [new Uint8Array([this.count])];
  }

  restoring(): Restoration {
    let count = 0;
    return {
      push: (chunk) => count = chunk[0]!,
      finish: () => this.count = count,
    };
  }
}

/** Restores the state from these pieces. */
async function restore(
  replicated: Replicated<string>,
  pieces: Iterable<Uint8Array>,
): Promise<void> {
  (await replicated.restoring(ReadableStream.from(pieces)))();
}

function id(n: number): Uint8Array {
  return new Uint8Array(16).fill(n);
}

function command(index: number, request: number, atMs: number, add = 1): Entry {
  return {
    index,
    term: 1,
    type: "normal",
    data: encodeEnvelope({
      requestId: id(request),
      atMs,
      command: new Uint8Array([add]),
      level: 0,
    }),
  };
}

Deno.test("Replicated applies a request once, and repeats its answer", () => {
  const machine = new Counter();
  const replicated = new Replicated(machine);
  const first = replicated.apply(command(2, 7, 10));
  const again = replicated.apply(command(3, 7, 11));
  assertEquals(first.kind === "command" && first.events, ["1"]);
  assertEquals(again.kind === "command" && again.events, []);
  assertEquals(
    again.kind === "command" && again.answer,
    new Uint8Array([1]),
  );
  assertEquals(machine.count, 1);
});

Deno.test("Replicated passes times to the machine that never go back", () => {
  const machine = new Counter();
  const replicated = new Replicated(machine);
  replicated.apply(command(2, 1, 100));
  replicated.apply(command(3, 2, 50));
  assertEquals(machine.times, [
    { index: 2, atMs: 100, level: 0 },
    { index: 3, atMs: 100, level: 0 },
  ]);
});

Deno.test("Replicated ignores the empty entry of a new leader", () => {
  const replicated = new Replicated(new Counter());
  const data = new Uint8Array(0);
  assertEquals(
    replicated.apply({ index: 2, term: 2, type: "normal", data }).kind,
    "nothing",
  );
});

Deno.test("Replicated stops at an entry of a later version", () => {
  const replicated = new Replicated(new Counter());
  const entry = command(2, 1, 0);
  entry.data[0] = 99;
  const applied = replicated.apply(entry);
  assertEquals(
    applied.kind === "unreadable" && applied.error.code,
    Code.FailedPrecondition,
  );
});

Deno.test("Replicated stores the address from a membership change", () => {
  const replicated = new Replicated(new Counter());
  const { type, data } = encodeConfChange({
    version: 2,
    transition: "auto",
    changes: [{ type: "addLearner", nodeId: 4 }],
    context: encodeMembershipContext({
      requestId: id(3),
      address: "http://d:1",
    }),
  });
  const applied = replicated.apply({ index: 2, term: 1, type, data });
  assertEquals(
    applied.kind === "membership" && applied.request,
    id(3).toHex(),
  );
  assertEquals(replicated.members.get(4)?.address, "http://d:1");
});

Deno.test("Replicated.restoring() restores the whole state of a snapshot at the time of its call", async () => {
  const members = [{ id: 1, address: "http://a:1", removed: false }];
  const source = new Replicated(new Counter(), members);
  source.apply(command(2, 1, 10));
  const snapshot = source.snapshot();
  source.apply(command(3, 2, 20));
  const machine = new Counter();
  const target = new Replicated(machine);
  await restore(target, snapshot);
  assertEquals(target.atMs, 10);
  assertEquals(target.members.list(), members);
  assertEquals(target.answerTo(id(1).toHex()), new Uint8Array([1]));
  assertEquals(target.answerTo(id(2).toHex()), undefined);
});

Deno.test("Replicated.restoring() changes nothing before the new state is installed", async () => {
  const source = new Replicated(new Counter());
  source.apply(command(2, 1, 10, 5));
  const [piece] = [...source.snapshot()];
  const machine = new Counter();
  const target = new Replicated(machine);
  const install = await target.restoring((async function* () {
    for (const byte of piece!) {
      yield new Uint8Array([byte]);
      target.apply(command(2, 1, 20));
      assertEquals(machine.count, 1);
    }
  })());
  assertEquals([machine.count, target.atMs], [1, 20]);
  install();
  assertEquals([machine.count, target.atMs], [5, 10]);
});

Deno.test("Replicated.restoring() stores the answers piece by piece, and none in the turn that installs them", async () => {
  const count = 40_000, source = new Replicated(new Counter());
  for (let n = 0; n < count; n++) {
    const requestId = Uint8Array.fromHex(`${n}`.padStart(32, "0"));
    const data = encodeEnvelope({
      requestId,
      atMs: 10,
      command: new Uint8Array([1]),
      level: 0,
    });
    source.apply({ index: n + 2, term: 1, type: "normal", data });
  }
  let stored = 0;
  const { set } = RequestTable.prototype;
  using stack = new DisposableStack();
  stack.defer(() => RequestTable.prototype.set = set);
  RequestTable.prototype.set = function (key, answer) {
    stored++;
    set.call(this, key, answer);
  };
  const target = new Replicated(new Counter());
  const install = await target.restoring((async function* () {
    for (const piece of source.snapshot()) {
      const before = stored;
      yield piece;
      assert(stored - before < count / 2);
    }
  })());
  const first = "0".repeat(32);
  assertEquals([stored, target.answerTo(first)], [count, undefined]);
  install();
  assertEquals(stored, count);
  assertEquals(target.answerTo(first), new Uint8Array([1]));
});

Deno.test("Replicated.restoring() refuses a damaged header, and keeps its state", async () => {
  const source = new Replicated(new Counter(), [
    { id: 1, address: "http://a:1", removed: false },
  ]);
  const bytes = new Uint8Array(
    [...source.snapshot()].flatMap((one) => [...one]),
  );
  const target = new Replicated(new Counter());
  target.apply(command(2, 1, 10));
  for (const cut of [0, 3, 6, 12]) {
    const error = await assertRejects(
      () => restore(target, [bytes.subarray(0, cut)]),
      ConveyorError,
    );
    assertEquals(error.code, Code.DataLoss);
  }
  const newer = bytes.slice();
  newer[4] = 9;
  const error = await assertRejects(
    () => restore(target, [newer]),
    ConveyorError,
  );
  assertEquals(error.code, Code.FailedPrecondition);
  assertEquals(target.answerTo(id(1).toHex()), new Uint8Array([1]));
});

Deno.test("from level 6 on, the list of members stays short, and no removed id can return", async () => {
  for (const [level, listed] of [[5, 1_101], [6, 1_002]] as const) {
    const machine = () => Object.assign(new Counter(), { level });
    const founder = { id: 1, address: "http://a:1", removed: false };
    const replicated = new Replicated(machine(), [founder]);
    const envelope = { requestId: id(1), atMs: 0, command: id(1), level };
    replicated.apply({ ...command(1, 1, 0), data: encodeEnvelope(envelope) });
    const changeOf = (type: "addLearner" | "removeNode", nodeId: number) => ({
      version: 2,
      transition: "auto",
      changes: [{ type, nodeId }],
      context: encodeMembershipContext({ requestId: id(2), address: "b" }),
    } as const);
    for (let nodeId = 2, index = 2; nodeId <= 1_101; nodeId++) {
      for (const type of ["addLearner", "removeNode"] as const) {
        const change = encodeConfChange(changeOf(type, nodeId));
        replicated.apply({ index: index++, term: 1, ...change });
      }
    }
    const copy = new Replicated(machine());
    await restore(copy, replicated.snapshot());
    for (const { members } of [replicated, copy]) {
      assertEquals([members.list().length, members.get(1)], [listed, founder]);
      const refusals = [2, 1_101, 1_102].map((nodeId) =>
        members.refusal(changeOf("addLearner", nodeId), "b")?.code
      );
      assertEquals(refusals, [
        Code.AlreadyExists,
        Code.AlreadyExists,
        undefined,
      ]);
    }
  }
});
