/** The dead letters of one pipeline in a router without ports: to a file, from a file, and into a replay. */
import { systemClock } from "../../../base/clock.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";
import {
  letterHarms,
  unconfirmedReplay,
} from "../../../pipelines/plan/replay_harms.ts";
import { type Makers, makersOf } from "../../../pipelines/plan/replay_start.ts";
import { letterOf } from "../../../core/dead_letters/dead_letter_handler.ts";
import type { KeptLetter } from "../../../core/dead_letters/letter.ts";
import { wholeLetter } from "../../../core/dead_letters/letter_message.ts";
import type { Mend } from "../../../core/dead_letters/letter_replay.ts";
import type { FailedRecord } from "../../../core/flow/ports.ts";
import { letterBoundsOf } from "../../../router/dead_letters/letter_bounds.ts";
import type { StartedRecords } from "../../../router/start/start_records.ts";
import {
  type DataType,
  unknownType,
} from "../../../connectors/shared/column_types/data_type.ts";
import { joined } from "../../../connectors/shared/column_types/widening.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { letterFileLinesAtOnce } from "../../../../clients/limits.ts";
import { type FiledLetter, lettersIn, saveLetters } from "./letter_file.ts";
import type { Letter, LetterMender } from "./letter_mender.ts";
import { typesOf } from "./source_types.ts";

/** The dead letters from which a replay infers the types of `types: infer`. */
const lettersSampled = 1_000;

/** Only a replay needs it. */
const menderModule = new URL("./letter_mender.ts", import.meta.url);
type Mender = typeof import("./letter_mender.ts");

interface Export {
  readonly path: string;
  readonly ids: ReadonlySet<string>;
}

interface LoadOptions {
  readonly byId: boolean;
  readonly fromSource: boolean;
  /** Without it, a file whose replay may overwrite newer data is refused. */
  readonly force: boolean;
}

interface LoadedFile {
  readonly loaded: number;
  readonly skipped: number;
  /** Mends one of its dead letters for the replay. */
  readonly mend: Mend;
}

export class LocalLetters {
  readonly #records: StartedRecords;
  readonly #plan: Plan;
  readonly #id: string;
  /** The earlier versions of the pipeline. */
  readonly #plans = new Map<Uint8Array, Plan>();
  /** What the file says about each dead letter of `load`. */
  readonly #loaded = new Map<string, Makers>();

  /** `plan` is the stored pipeline. */
  constructor(records: StartedRecords, plan: Plan) {
    this.#records = records;
    this.#plan = plan;
    this.#id = plan.config.id;
  }

  list(): AsyncIterable<KeptLetter> {
    return this.#records.letters.list({ pipelineId: this.#id });
  }

  /** Writes all into a new file, and returns its path. Those of an export stay, so their lines have their ids. */
  save(exported?: Export): Promise<string> {
    return saveLetters(this.#id, this.#filed(exported?.ids), exported?.path);
  }

  /**
   * Stores the dead letters of a file, with the present time as their last failure. With `byId`, a
   * line with an id replaces that dead letter, and is skipped if that is gone.
   */
  async load(
    path: string,
    { byId, fromSource, force }: LoadOptions,
  ): Promise<LoadedFile> {
    const mender = await this.#newMender();
    const { letters, state } = this.#records,
      counts = { loaded: 0, skipped: 0 };
    // A replay needs them on the disk, not in the pipeline's connector for dead letters.
    const { connector: _, ...bounds } = letterBoundsOf(state, this.#id);
    const some: FailedRecord[] = [];
    const store = async (): Promise<void> => {
      while (some.length > 0) some.splice(0, await letters.put(some, bounds));
    };
    // A wrong line refuses the file before anything is stored.
    const harmOf = letterHarms(this.#plan, fromSource);
    let sampled = 0, filed = unknownType;
    for await (const { letter, type } of lettersIn(path, this.#id)) {
      if (type) filed = joined(filed, type);
      const failed = letterOf({ ...letter, deadLetterId: "" });
      const harm = !force && harmOf(failed);
      if (harm) throw unconfirmedReplay(harm);
      if (sampled++ < lettersSampled) mender.sample(failed);
    }
    await this.#announce(mender, filed);
    for await (const { letter, ...past } of lettersIn(path, this.#id)) {
      const replaces = byId && letter.deadLetterId || undefined;
      if (replaces && !await letters.get(replaces)) {
        counts.skipped++;
        continue;
      }
      const failed = letterOf({ ...letter, deadLetterId: "" });
      const lastFailureMs = systemClock.nowMs();
      const read = mender.reread(failed, past);
      if (past.makers) this.#loaded.set(keyOf(read), past.makers);
      some.push({ ...read, replayOf: undefined, replaces, lastFailureMs });
      counts.loaded++;
      if (some.length >= letterFileLinesAtOnce) await store();
    }
    await store();
    return {
      ...counts,
      mend: (letter) => mender.restart(letter, this.#makersOf(letter)),
    };
  }

  /** Returns the function that mends a dead letter of an earlier run for its replay. */
  async mending(): Promise<Mend> {
    const mender = await this.#newMender();
    let sampled = 0;
    for await (const letter of this.list()) {
      if (sampled++ === lettersSampled) break;
      mender.sample(letter);
    }
    await this.#announce(mender, unknownType);
    return (letter) => {
      const past = { makers: this.#makersOf(letter), isEdited: false };
      return mender.restart(
        mender.reread(letter, past),
        past.makers,
      );
    };
  }

  /** It needs the readers of all text formats, so only a replay loads it. */
  async #newMender(): Promise<LetterMender> {
    const { LetterMender } = await import(menderModule.href) as Mender;
    return new LetterMender(this.#plan);
  }

  /** The present `types` of a source win over the types of the earlier run. */
  #announce(mender: LetterMender, earlier: DataType): Promise<void> {
    const type = joined(mender.type, earlier, (present) => present);
    return typesOf(this.#records, this.#plan).announce(type);
  }

  async *#filed(ids?: ReadonlySet<string>): AsyncGenerator<FiledLetter> {
    const { atSource } = await typesOf(this.#records, this.#plan).load();
    let type = atSource.kind === "null" ? undefined : atSource;
    for await (const kept of this.list()) {
      if (ids?.has(kept.id) === false) continue;
      const letter = wholeLetter(ids ? kept : { ...kept, id: "" });
      yield { letter, makers: this.#makersOf(kept), type };
      type = undefined;
    }
  }

  /** By the version of the pipeline in which the record failed. Undefined if the history has lost it. */
  #makersOf(letter: Letter): Makers | undefined {
    const loaded = this.#loaded.get(keyOf(letter));
    if (loaded) return loaded;
    let plan = this.#plan;
    for (const { atMs, replaced } of this.#records.state.history.of(this.#id)) {
      if (atMs <= letter.lastFailureMs) return makersOf(plan, letter);
      if (replaced.length === 0) continue;
      plan = this.#plans.get(replaced) ??
        new Plan(configCodec.decode(replaced));
      this.#plans.set(replaced, plan);
    }
    return undefined;
  }
}

/** The store chooses the id of a loaded dead letter, so its content names it. */
function keyOf({ stageId, lineage, record }: Letter): string {
  return `${stageId} ${lineage} ${crc32c(record)}`;
}
