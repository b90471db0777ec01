/** The commands that an operator gives for the pipelines of one line. */
import type { Pipeline } from "@conveyor/grpc";
import { Code, hasCode, messageOf } from "../../../lib/base/errors.ts";
import { pause } from "../../../lib/base/pause.ts";
import type { Feed } from "./feeds.ts";
import type { Ledger } from "./ledger.ts";
import { type Editions, idOf, pipelineOf } from "./pipelines.ts";
import type { Place } from "./place.ts";
import type { Features } from "./plan.ts";
import { attemptPauseMs } from "./producer.ts";

const noAnswerCodes: readonly Code[] = [
  Code.Unavailable,
  Code.DeadlineExceeded,
];

export interface OperatorParts {
  /** The name of the line. */
  readonly name: string;
  readonly features: Features;
  readonly place: Place;
  readonly ledger: Ledger;
  /** The URL of each service. */
  readonly urls: ReadonlyMap<string, string>;
  readonly feed: Feed;
  /** Ends the attempts of each command. */
  readonly signal: AbortSignal;
  readonly onRefusal: (error: unknown) => undefined;
}

export class Operator {
  readonly #parts: OperatorParts;
  readonly #editions: Editions = {
    source: 0,
    buffer: 0,
    dedupe: 0,
    transform: 0,
    condition: 0,
    sink: 0,
    name: 0,
  };
  #isPaused = false;
  #isFilterMended = false;

  constructor(parts: OperatorParts) {
    this.#parts = parts;
  }

  get pipelineIds(): string[] {
    return this.#readers.map(({ name }) => this.#idOf(name));
  }

  async apply(isRename = false): Promise<void> {
    const { name: line, features, place, urls, feed } = this.#parts;
    const pipelines = this.#readers.map((reader) =>
      pipelineOf({
        ...reader,
        features,
        editions: this.#editions,
        source: feed.stage(this.#editions.source),
        serviceOf: (name) =>
          place.name === "sidecar"
            ? `${line}-${name}`
            : { url: urls.get(name) },
        enabled: !this.#isPaused,
        isFilterMended: this.#isFilterMended,
        isRename,
      }) as Pipeline
    );
    await this.#insist(() =>
      place.admin.applyAll(pipelines, { onWarning() {} })
    );
  }

  edit(part: keyof Editions): Promise<void> {
    this.#editions[part]++;
    return this.apply(part === "name");
  }

  mendFilter(): Promise<void> {
    this.#isFilterMended = true;
    return this.apply();
  }

  pause(): Promise<void> {
    const { admin } = this.#parts.place;
    this.#isPaused = true;
    return this.#insist(() => admin.disablePipelines(this.pipelineIds));
  }

  resume(): Promise<void> {
    const { admin } = this.#parts.place;
    this.#isPaused = false;
    return this.#insist(() => admin.enablePipelines(this.pipelineIds));
  }

  /** Resets the source of the first pipeline to its start, for all sinks or `only` one. */
  reset(beforeAttempt: () => void, only?: string): Promise<void> {
    const source = `${this.pipelineIds[0]}/${this.#idOf("in")}`;
    const options = only ? { only: [this.#idOf(only)] } : {};
    return this.#insist(() => {
      beforeAttempt();
      return this.#parts.place.offsets.resetToStart(source, options);
    });
  }

  /** Sets the blocked record aside. False if that has not worked within this time. */
  setAside(withinMs: number, onNoAnswer: () => void): Promise<boolean> {
    const { place: { admin, letters, time }, ledger, onRefusal } = this.#parts;
    const pipelineId = this.pipelineIds[0]!;
    let name: string | undefined;
    return time.within(withinMs, async () => {
      await time.pass(0);
      const problems = await admin.problems({ pipelineId }).catch(onRefusal);
      const blocked = problems?.open
        .find(({ kind }) => kind === "record_blocked");
      // The problem can be older than the last step.
      name = blocked?.subject ?? name;
      return name !== undefined &&
        await letters.setAside(pipelineId, name).then(() => true, (error) => {
          if (hasCode(error, ...noAnswerCodes)) {
            ledger.diary.note("no answer", messageOf(error));
            onNoAnswer();
          }
          onRefusal(error);
          return false;
        });
    });
  }

  replay(): Promise<void> {
    const { letters } = this.#parts.place;
    return this.#insist(async () => {
      for (const { nodeId } of await letters.holders()) {
        const selection = { pipelineId: this.pipelineIds[0]!, nodeId };
        await Array.fromAsync(letters.replay(selection, { force: true }));
      }
    });
  }

  get #readers(): { name: string; sinks: readonly string[] }[] {
    const { name, features, ledger } = this.#parts;
    const first = { name, sinks: ledger.ownSinks };
    const second = { name: `${name}-other`, sinks: ["other"] };
    return features.ways.includes("shared") ? [first, second] : [first];
  }

  #idOf(name: string): string {
    return idOf(name, this.#editions.name);
  }

  /** An operator repeats a command while a busy cluster gives no answer. An earlier attempt can still win. */
  async #insist(command: () => Promise<unknown>): Promise<void> {
    const { signal, ledger, onRefusal } = this.#parts;
    const codes = [...noAnswerCodes];
    while (!signal.aborted) {
      try {
        return void await command();
      } catch (error) {
        if (!hasCode(error, ...codes)) throw error;
        codes.push(Code.Aborted, Code.AlreadyExists);
        onRefusal(error);
        ledger.diary.note("no answer", messageOf(error));
      }
      await pause(attemptPauseMs, signal);
    }
  }
}
