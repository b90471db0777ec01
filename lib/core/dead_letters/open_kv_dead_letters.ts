/**
 * Opens the dead letters of a node: the file `letters.kv` in its data directory, with its own lock.
 * All dead letters are read and checked, except large records, which are checked when they are
 * read. Interrupted writes and deletes are cleaned up. A directory that joins a cluster again under a new
 * id keeps its dead letters, so the file may name another node.
 */
import { type Clock, systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import {
  deadLetterBytesMax,
  deadLettersMax,
  pipelineLettersMax,
} from "../limits.ts";
import { integerOption, requiredString } from "../../base/options.ts";
import { type Scheduler, systemScheduler } from "../../base/scheduler.ts";
import {
  decodeIdentity,
  encodeIdentity,
  type IdentityRecord,
  resolveIdentity,
  storeFormat,
} from "../cluster/store/identity.ts";
import type { KvEntry } from "../cluster/store/kv.ts";
import { KvDeadLetters } from "./kv_dead_letters.ts";
import { identityKey } from "../cluster/store/kv_keys.ts";
import {
  type KvFile,
  type MarkedKv,
  openKvFile,
  usable,
} from "../cluster/store/kv_file.ts";
import { EndedLetters } from "./ended_letters.ts";
import {
  ErasingKv,
  type ErasingKvParts,
  type LetterWrite,
} from "./erasing_kv.ts";
import type { LetterAges } from "./letter_lifetime.ts";
import { type LetterNote, readNote } from "./letter_note.ts";
import { SpareStore } from "./spare_store.ts";
import { LetterIds } from "./letter_id.ts";
import { LetterIndex } from "./letter_index.ts";
import { damagedLetters } from "./letter_reader.ts";
import {
  decodeHead,
  decodeIntent,
  headsKey,
  intentRemoval,
  intentsKey,
  partRemovals,
} from "./letter_record.ts";
import type { LetterSinkPort } from "./letter.ts";
import { LetterWriter } from "./letter_writer.ts";
import { bytesOf, RecordError } from "../cluster/store/record.ts";
import type { StorageError } from "../cluster/store/storage_error.ts";
import type { NodeIdentity } from "../cluster/store/store.ts";
import { recordFactsOf } from "./letter_search.ts";

export interface OpenKvDeadLettersOptions {
  /** The data directory, which is created if needed. */
  readonly directory: string;
  readonly identity: NodeIdentity;
  /** Sends dead letters to a sink service, for pipelines that name one. */
  readonly sinks: LetterSinkPort;
  /** Largest number of dead letters. @default 625000 */
  readonly lettersMax?: number;
  /** Largest size of all dead letters, in bytes. @default 1.25 GiB */
  readonly bytesMax?: number;
  /** Largest number for a pipeline that sets no limit. @default 100000 */
  readonly pipelineLettersMax?: number;
  readonly ageOf: LetterAges;
  /** @default the clock of the machine */
  readonly clock?: Clock;
  /** @default the timers of the runtime */
  readonly scheduler?: Scheduler;
}

/** Opens the store. StorageError if it cannot be used; its message says what to do. */
export async function openKvDeadLetters(
  options: OpenKvDeadLettersOptions,
): Promise<KvDeadLetters> {
  const directory = requiredString("directory", options.directory);
  const identity = resolveIdentity(options.identity);
  const bounds = {
    lettersMax: integerOption(
      "lettersMax",
      options.lettersMax,
      deadLettersMax,
      1,
    ),
    bytesMax: integerOption(
      "bytesMax",
      options.bytesMax,
      deadLetterBytesMax,
      1,
    ),
    pipelineLettersMax: integerOption(
      "pipelineLettersMax",
      options.pipelineLettersMax,
      pipelineLettersMax,
      1,
    ),
  };
  const place = `dead letters of data directory ${JSON.stringify(directory)}`;
  const where: KvFile = {
    directory,
    place,
    file: "letters.kv",
    lock: "letters.lock",
    mark: "letters.mark",
    corrupt: (what, cause) => lost(place, what, cause),
  };
  let kv = await openKvFile(where);
  try {
    if (await name(kv, place)) {
      // Closing moves the id from the write-ahead log, which may get lost, to the file.
      kv.close();
      kv = await openKvFile(where);
    }
    const scheduler = options.scheduler ?? systemScheduler;
    const time = { clock: options.clock ?? systemClock, scheduler };
    const index = new LetterIndex(options.ageOf);
    const found = await recover(kv, place, identity, index, time);
    return new KvDeadLetters({
      ...found,
      index,
      place,
      nodeId: identity.nodeId,
      ids: new LetterIds(identity.nodeId, found.lastId),
      bounds,
      sinks: options.sinks,
      ...time,
    });
  } catch (error) {
    kv.close();
    throw error;
  }
}

/** Adds an id to a store that lacks one, for its mark. Resolves with false if it had one. */
async function name(kv: MarkedKv, place: string): Promise<boolean> {
  // `recover` reports a file that cannot be read.
  const value = await kv.get(identityKey).then(
    ({ value }) => value,
    () => null,
  );
  if (!(value instanceof Uint8Array)) return false;
  let owner: IdentityRecord;
  try {
    owner = decodeIdentity(place, value);
  } catch (error) {
    // A damaged record is reported after everything is read.
    if (error instanceof RecordError) return false;
    throw error;
  }
  if (owner.storeId !== "") return false;
  const storeId = crypto.randomUUID();
  const sealed = encodeIdentity({ ...owner, format: storeFormat, storeId });
  await usable(place, () => kv.atomic().set(identityKey, sealed).commit());
  return true;
}

/** Parts that may have no head. */
interface Intent {
  readonly id: string;
  readonly generation: number;
  readonly parts: number;
}

type Time = Pick<ErasingKvParts, "clock" | "scheduler">;

/** The contents of a KV. */
interface FoundLetters {
  readonly storeId: string;
  readonly writer: LetterWriter;
  readonly kv: ErasingKv;
  readonly note: LetterNote;
  readonly spareStore: SpareStore;
  readonly ended: EndedLetters;
  readonly lastId: string | undefined;
}

async function recover(
  kv: MarkedKv,
  place: string,
  identity: NodeIdentity,
  index: LetterIndex,
  time: Time,
): Promise<FoundLetters> {
  let at = "its identity";
  try {
    const owner = await ownerOf(kv, place, identity);
    at = "its note";
    const note = await readNote(kv);
    let lastId: string | undefined;
    let generation = note.generation - 1;
    for await (const { key, value } of readAll(kv, headsKey)) {
      const [, id] = key;
      at = `dead letter ${String(id)}`;
      if (!owner) throw new RecordError("has no owner");
      const { head, body, inline } = decodeHead(bytesOf(value), String(id));
      index.add(head, body, recordFactsOf(inline));
      lastId = head.id;
      generation = Math.max(generation, body.generation);
    }
    const intents: Intent[] = [];
    for await (const { key, value } of readAll(kv, intentsKey)) {
      at = Deno.inspect(key);
      const [id, number] = [String(key[1]), Number(key[2])];
      const parts = decodeIntent(bytesOf(value), id, number);
      intents.push({ id, generation: number, parts });
      generation = Math.max(generation, number);
    }
    const storeId = owner?.storeId || crypto.randomUUID();
    const incarnation = (owner?.incarnation ?? 0) + 1;
    note.generation = generation + 1;
    index.nextGeneration = note.generation;
    const claimed = { ...identity, incarnation, storeId };
    const own = claim(kv, claimed, note, time);
    const writer = new LetterWriter(own),
      spareStore = new SpareStore(own, writer);
    at = "a spare";
    const leftovers = await spareStore.load((prefix) => readAll(kv, prefix));
    at = "the id of a deleted dead letter";
    const ended = new EndedLetters();
    await ended.load((prefix) => readAll(kv, prefix));
    await writer.write([...leftovers, ...clearUp(index, intents)]);
    return { storeId, kv: own, note, writer, spareStore, ended, lastId };
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    throw lost(place, `${at} ${error.message}`, error);
  }
}

/** The owner of the dead letters; undefined for a new store. */
async function ownerOf(
  kv: MarkedKv,
  place: string,
  identity: NodeIdentity,
): Promise<IdentityRecord | undefined> {
  const reached = await usable(place, () => kv.mark.read());
  let entry: KvEntry;
  try {
    entry = await kv.get(identityKey);
  } catch (error) {
    throw new RecordError(`cannot be read: ${messageOf(error)}`);
  }
  if (entry.versionstamp === null) {
    if (reached) throw missing(place, "letters.kv was removed or emptied");
    return undefined;
  }
  const owner = decodeIdentity(place, bytesOf(entry.value));
  if (
    owner.nodeId !== identity.nodeId || owner.clusterId !== identity.clusterId
  ) {
    log.info("Taking over the dead letters of an earlier node", {
      node: owner.nodeId,
    });
  }
  if (
    reached?.storeId === owner.storeId && entry.versionstamp < reached.stamp
  ) {
    const how = "letters.kv-wal was removed, cut or damaged";
    throw missing(place, `${how}, or letters.kv is an older copy`);
  }
  return owner;
}

/** The file, whose commits have the new identity. */
function claim(
  kv: MarkedKv,
  owner: Omit<IdentityRecord, "format">,
  note: LetterNote,
  time: Time,
): ErasingKv {
  const { storeId, incarnation } = owner;
  return new ErasingKv({
    kv,
    note,
    ...time,
    identity: encodeIdentity({ ...owner, format: storeFormat }),
    committed: (stamp) => kv.mark.write({ storeId, incarnation, stamp }),
  });
}

/** Deletes parts that belong to no dead letter. */
function clearUp(
  index: LetterIndex,
  intents: readonly Intent[],
): LetterWrite[] {
  return intents.flatMap((intent) => {
    const { id, generation } = intent;
    const owned = index.get(id)?.body.generation === generation;
    return owned
      ? [intentRemoval(id, generation)]
      : [...partRemovals(id, intent)];
  });
}

async function* readAll(
  kv: MarkedKv,
  prefix: Deno.KvKey,
): AsyncGenerator<KvEntry, void, void> {
  try {
    yield* kv.list({ prefix }, { batchSize: 500 });
  } catch (error) {
    throw new RecordError(`cannot be read: ${messageOf(error)}`);
  }
}

function lost(place: string, what: string, cause?: unknown): StorageError {
  return damagedLetters(
    place,
    `${what}; to start without the dead letters in it, move letters.kv and ` +
      "letters.mark to another place",
    cause,
  );
}

function missing(place: string, why: string): StorageError {
  return damagedLetters(
    place,
    `acknowledged dead letters are missing, because ${why}; restore the missing file, ` +
      "or remove letters.mark to start without them",
  );
}
