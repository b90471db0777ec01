/** Each check of the log holds at the smallest sizes, with and without a snapshot before the log. */
import { assertEquals, assertThrows } from "@std/assert";
import type { Entry } from "../../../../../lib/core/cluster/raft/types.ts";
import {
  emptyState,
  type StateRecord,
} from "../../../../../lib/core/cluster/store/hard_state.ts";
import { encodeBlock } from "../../../../../lib/core/cluster/store/log_block.ts";
import {
  RecordError,
  sealOf,
} from "../../../../../lib/core/cluster/store/record.ts";
import { LogRecovery } from "../../../../../lib/core/cluster/store/recovery_log.ts";

/** The blocks by their first index. */
type Blocks = Map<number, Uint8Array>;

function blockOf(index: number, before: number, byte: number): Uint8Array {
  const entry: Entry = {
    index,
    term: 2,
    type: "normal",
    data: Uint8Array.of(byte),
  };
  return encodeBlock([entry], 0, 1, before);
}

/** Each entry has its own block. `older` has another version of each block. */
function logOf(firstIndex: number, count: number) {
  const blocks: Blocks = new Map(), older: Blocks = new Map();
  const lastIndex = firstIndex + count - 1, baseTerm = firstIndex > 1 ? 1 : 0;
  let lastBlock = 0;
  for (let index = firstIndex; index <= lastIndex; index++) {
    older.set(index, blockOf(index, lastBlock, 0));
    blocks.set(index, blockOf(index, lastBlock, 1));
    lastBlock = sealOf(blocks.get(index)!);
  }
  const state = {
    ...emptyState,
    term: 2,
    firstIndex,
    lastIndex,
    baseTerm,
    lastBlock,
  };
  return { state, blocks, older };
}

function indexesIn(state: StateRecord, blocks: Blocks): number[] {
  const log = new LogRecovery(state);
  for (const [first, value] of blocks) {
    log.take({ key: [first], value, versionstamp: null }, [first]);
  }
  log.finish();
  return log.entries.map(({ index }) => index);
}

for (const firstIndex of [1, 2]) {
  for (const count of [0, 1, 2, 3]) {
    Deno.test(`LogRecovery finds each outdated, lost or extra block in a log of ${count} from index ${firstIndex}`, () => {
      const { state, blocks, older } = logOf(firstIndex, count);
      const assertRefused = (found: Blocks) =>
        assertThrows(() => indexesIn(state, found), RecordError);
      assertEquals(indexesIn(state, blocks), [...blocks.keys()]);
      for (const [index, block] of older) {
        assertRefused(new Map(blocks).set(index, block));
        assertRefused(new Map([...blocks].filter(([at]) => at !== index)));
      }
      assertRefused(logOf(firstIndex, count + 1).blocks);
      const beyond = { ...state, commit: state.lastIndex + 1 };
      assertThrows(() => indexesIn(beyond, blocks), RecordError);
    });
  }
}
