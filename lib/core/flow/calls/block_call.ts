// Pure: no I/O, no clock, no randomness.
/** The request for a connector's sink whose batch has rows of blocks. These rows stay lines. */
import { RecordJoin } from "../../../../proto/record_join.ts";
import { type WirePart, writeParts } from "../../records/blocks/block_wire.ts";
import { BlockView } from "../block_view.ts";
import type { LaneBatch } from "./lane_batch.ts";

/** Neighbouring rows of blocks that get a call of their own. Fewer share a call with the records around them. */
const blockCallRowsMin = 1_000;

export function hasBlockRows({ buffers }: LaneBatch): boolean {
  return buffers.some(({ view }) => view instanceof BlockView);
}

/** The first of the planned positions. A long run of rows of blocks with columns gets a call of its own. */
export function cutAtBlocks(
  batch: LaneBatch,
  positions: Uint32Array,
): Uint32Array {
  const isBlock = batch.buffers.map(({ view }) =>
    view instanceof BlockView && view.hasColumns
  );
  const { bufferOf } = batch, { length } = positions;
  for (let start = 0, end = 0; start < length; start = ++end) {
    while (end < length && isBlock[bufferOf[positions[end]!]!]) end++;
    if (end - start >= blockCallRowsMin) {
      return positions.subarray(0, start || end);
    }
  }
  return positions;
}

/** Undefined if the call has no row of a block, or scattered ones. Each of these would need a shape of its own. */
export function blockRequest(
  batch: LaneBatch,
  positions: Uint32Array,
): Uint8Array | undefined {
  const parts: (WirePart | RecordJoin)[] = [];
  let blocks = 0;
  batch.eachRange(positions, (view, from, to) => {
    const last = parts.at(-1);
    if (view instanceof BlockView) blocks++, parts.push(view.rows(from, to));
    else if (last instanceof RecordJoin) last.addRange(view, from, to);
    else parts.push(new RecordJoin().addRange(view, from, to));
  });
  if (blocks === 0 || blocks > 2 * batch.buffers.length) return undefined;
  return writeParts(
    parts.map((it) => it instanceof RecordJoin ? it.batch("") : it),
  );
}
