/**
 * The stored requests to rewind a source. One checkpoint has them for all partitions, so a crash leaves all or none.
 * A request does not say which records are settled. Each load of a cursor carries out the requests that the cursor
 * lacks, until a read saves the result. So the rewind ends exactly where the last read before it has ended, however
 * late that read saves.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  Checkpoint,
  SaveCheckpoint,
} from "../../../../proto/messages/state.ts";
import { placesOf } from "../../../connectors/connectors.ts";
import type { SavedCursor } from "../../../sdk/cursors/cursor_store.ts";
import { rewound } from "../../../sdk/cursors/rewind.ts";
import { noCheckpoint } from "../../../core/cluster/state/checkpoints.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { sourceKinds } from "../../../core/net/access/checkpoint_kinds.ts";

type Checkpoints = Pick<State, "checkpoints">;

/** The stored form, as a JSON list. */
export interface RewindRequest {
  /** Grows with each request. */
  readonly id: number;
  /** Names the call, which a client can repeat. */
  readonly call: string;
  /** Stored ids. Undefined for all sinks. */
  readonly sinks?: readonly string[] | undefined;
  readonly starts: { readonly [partition: number]: RewindStart | undefined };
}

/** A later reset begins another epoch, and so ends the request. */
interface RewindStart {
  readonly epoch: number;
  readonly from: string;
  /** As in `Rewind`. Only a buffer before a dedupe stage has it. */
  readonly end?: string | undefined;
}

const keyEnding = "/rewind/";
const idPrefix = sourceKinds.rewinds.id;

/** Each save of a cursor reads the requests. */
const parsed = new WeakMap<Checkpoint, readonly RewindRequest[]>();

export function rewindRequests(
  { checkpoints }: Checkpoints,
  sourceId: string,
): readonly RewindRequest[] {
  const checkpoint = checkpoints.get(sourceId + keyEnding);
  if (!checkpoint?.checkpointId.startsWith(idPrefix)) return [];
  return parsed.getOrInsertComputed(
    checkpoint,
    ({ data }) => JSON.parse(new TextDecoder().decode(data)),
  );
}

/** The id of the source, if this checkpoint has its requests. */
export function rewoundSource(serviceId: string): string | undefined {
  return serviceId.endsWith(keyEnding)
    ? serviceId.slice(0, -keyEnding.length)
    : undefined;
}

/** The cursor after the requests that it lacks. `isReading` says that it is the cursor of a running read's last record. */
export function withRewinds(
  saved: SavedCursor,
  requests: readonly RewindRequest[],
  partition: number,
  isReading = false,
): SavedCursor {
  return requests.reduce((before, request) => {
    if (!lacks(before, request, partition)) return before;
    const { id, sinks, starts } = request, { from } = starts[partition]!;
    const progress = { ...before, cursor: before.cursor! };
    // The backlog behind a running read is new, and the other sinks must get none of its duplicates.
    const end = isReading && sinks ? undefined : starts[partition]!.end;
    const wanted = { id, from, sinks, end };
    return { ...before, ...rewound(progress, wanted, placesOf) };
  }, saved);
}

/** Adds a request, and drops the requests that all `savedOf` have. The save is refused if another request comes first. */
export function rewindCheckpoint(
  state: Checkpoints,
  sourceId: string,
  request: Omit<RewindRequest, "id">,
  savedOf: (partition: number) => SavedCursor | undefined,
): MessageInit<SaveCheckpoint> {
  const serviceId = sourceId + keyEnding;
  const earlier = rewindRequests(state, sourceId);
  const id = (earlier.at(-1)?.id ?? 0) + 1;
  const open = earlier.filter((each) =>
    Object.keys(each.starts).map(Number)
      .some((partition) => lacks(savedOf(partition), each, partition))
  );
  const json = JSON.stringify([...open, { id, ...request }]);
  return {
    serviceId,
    checkpointId: idPrefix + id,
    replaces: state.checkpoints.get(serviceId)?.checkpointId ?? noCheckpoint,
    data: new TextEncoder().encode(json),
  };
}

function lacks(
  saved: SavedCursor | undefined,
  { id, starts }: RewindRequest,
  partition: number,
): boolean {
  return saved?.cursor !== undefined &&
    starts[partition]?.epoch === saved.epoch && id > (saved.rewind?.id ?? 0);
}
