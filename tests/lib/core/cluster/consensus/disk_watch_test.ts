import { assert, assertEquals, assertFalse } from "@std/assert";
import { DiskWatch } from "../../../../../lib/core/cluster/consensus/disk_watch.ts";
import type { Ready } from "../../../../../lib/core/cluster/raft/types.ts";

const tickMs = 100;

class Disk extends DiskWatch {
  #index = 1;

  constructor(electionTicks = 10) {
    super({ tickMs, electionTicks }, 1);
  }

  pass(ms: number): void {
    for (let at = 0; at < ms; at += tickMs) this.tick();
  }

  /** Writes an entry that the majority commits after `commitMs`. */
  write(ms: number, commitMs = 0): void {
    const index = ++this.#index;
    this.#take({ entries: [{ index }] });
    this.writeBegan(true);
    this.pass(commitMs);
    this.#take({ hardState: { commit: index } });
    this.pass(ms - commitMs);
    this.writeEnded();
  }

  #take(ready: object): void {
    this.follow({ entries: [], readStates: [], ...ready } as unknown as Ready);
  }
}

Deno.test("DiskWatch stays outpaced after one slow commit, but not if the majority stays slow", () => {
  const disk = new Disk();
  const changes: boolean[] = [];
  disk.onChange(() => changes.push(disk.isOutpaced));
  for (const commitMs of [0, 7_000, 0, 7_000, 0, 7_000]) {
    disk.write(8_000, commitMs);
  }
  assertEquals(changes, [true]);
  disk.write(8_000, 8_000);
  assertEquals(changes, [true, false]);
});

Deno.test("DiskWatch does not compare a slow write with a commit from before", () => {
  const disk = new Disk();
  disk.write(0);
  disk.writeBegan(false);
  disk.pass(8_000);
  assert(disk.isSlow);
  assertFalse(disk.isOutpaced);
});

Deno.test("DiskWatch needs a quick write to believe in a recovery", () => {
  const disk = new Disk();
  disk.write(8_000);
  disk.pass(60_000);
  assert(disk.isSlow && disk.needsProbe);
  disk.write(0);
  assertFalse(disk.isSlow || disk.needsTicks);
  assertEquals(disk.changeMs, 0);
});

Deno.test("DiskWatch allows writes that are shorter than the election timeout", () => {
  const disk = new Disk(50);
  for (let write = 0; write < 20; write++) disk.write(4_000);
  assertEquals(disk.slowWriteMs, 0);
});
