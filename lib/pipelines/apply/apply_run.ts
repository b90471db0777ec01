/** Applies the pipelines of one command, alone or together, and keeps the result of each. */
import type {
  Applied,
  ChangePipelineOptions,
} from "../../../clients/pipeline_init.ts";
import type { AppliedPipeline } from "../../../proto/messages/joint_changes.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
  quote,
} from "../../base/errors.ts";
import { filesOf, type JointCall } from "./joint_calls.ts";
import {
  changeJointly,
  type JointPort,
  type JointRequest,
} from "./joint_port.ts";
import { type FilePipeline, withLines } from "../files/pipeline_file.ts";
import type { Predecessors } from "./predecessors.ts";
import { requireFreeId } from "./rename_order.ts";

export interface ApplyResult {
  readonly warnings: readonly string[];
  readonly outcome: Applied | ConveyorError;
}

export interface ApplyPort extends JointPort {
  applyOne(
    file: FilePipeline,
    options: FileOptions,
  ): Promise<Applied>;
}

export type FileOptions = Required<
  Pick<ChangePipelineOptions, "onWarning" | "replaces">
>;

export class ApplyRun {
  readonly results: Map<FilePipeline, ApplyResult> = new Map();
  readonly #port: ApplyPort;
  readonly #predecessors: Predecessors;
  readonly #refused: PipelineConfig[] = [];

  constructor(port: ApplyPort, predecessors: Predecessors = () => []) {
    this.#port = port;
    this.#predecessors = predecessors;
  }

  get hasRefusal(): boolean {
    return this.#refused.length > 0;
  }

  /** Never rejects. */
  async alone(file: FilePipeline): Promise<void> {
    if (!this.#hasFreeId(file)) return;
    const warnings: string[] = [];
    const outcome = await this.#port
      .applyOne(file, {
        onWarning: (warning) => warnings.push(warning),
        replaces: this.#predecessors(file),
      })
      .catch((thrown) => asConveyorError(thrown));
    this.#keep(file, { warnings, outcome });
  }

  /**
   * If the router refuses the change as a whole, each file is refused, and nothing stops. Rejects if the call fails.
   * The pipelines of `stops` have no file, so they leave their sources.
   */
  async jointly(
    call: JointCall,
    stops: Pick<JointRequest, "disable" | "retire"> = {},
  ): Promise<void> {
    const files = filesOf(call).filter((file) => this.#hasFreeId(file));
    const disable = stops.disable ?? [];
    const retire = this.hasRefusal ? [] : stops.retire ?? [];
    // The call itself stops these before its checks.
    const stopped = new Set([...disable, ...retire]);
    const successors = files.map((file) => ({
      pipelineId: file.config.id,
      replaces: this.#predecessors(file).filter((id) => !stopped.has(id)),
    })).filter(({ replaces }) => replaces.length > 0);
    const apply = files.map(({ config }) => config);
    const request = { apply, disable, retire, successors, leave: true };
    try {
      const { applied } = await changeJointly(this.#port, request);
      for (const [at, file] of files.entries()) {
        this.#keep(file, resultOf(file, applied[at]!));
      }
    } catch (error) {
      const isRefusal = hasCode(error, Code.FailedPrecondition);
      if (!isRefusal || files.length === 0) throw error;
      this.#refuseAll(files, asConveyorError(error));
    }
    for (const group of call.groups) this.#warnOfRefused(group);
  }

  /** Warns of each predecessor that a refusal has left running. Any refusal prevents a prune. */
  warnOfPredecessors(prunedIds: readonly string[] = []): void {
    if (!this.hasRefusal) return;
    const refusedIds = this.#refused.flatMap(({ id, was = id }) => [id, was]);
    const running = new Set([...prunedIds, ...refusedIds]);
    for (const file of this.results.keys()) {
      if (this.#isRefused(file)) continue;
      const id = this.#predecessors(file).find((it) => running.has(it));
      if (id === undefined) continue;
      this.#port.warn(
        `Pipeline ${quote(id)} still runs beside its successor ${
          quote(file.config.id)
        }, with the same idempotency keys. ` +
          "A target that drops repeats keeps only one output of each record. Mend the refused files, and apply again",
      );
    }
  }

  /** Throws the first error that says that no router has answered. The other pipelines would fail in the same way. */
  requireRouter(files: readonly FilePipeline[]): void {
    for (const file of files) {
      const outcome = this.results.get(file)?.outcome;
      if (isUnanswered(outcome)) throw outcome;
    }
  }

  /** The outcomes by id. If pipelines were refused, it throws one error with all reasons. */
  outcomes(): { readonly [pipelineId: string]: Applied } {
    const applied: [string, Applied][] = [];
    const errors: ConveyorError[] = [];
    for (const [{ config }, { outcome }] of this.results) {
      if (outcome instanceof ConveyorError) errors.push(outcome);
      else applied.push([config.id, outcome]);
    }
    const [cause] = errors;
    if (cause === undefined) return Object.fromEntries(applied);
    if (errors.length === 1) throw cause;
    const text = errors.map(({ message }) => message).join("\n");
    throw new ConveyorError(cause.code, text, { cause });
  }

  #hasFreeId(file: FilePipeline): boolean {
    try {
      requireFreeId(file.config, this.#refused);
      return true;
    } catch (thrown) {
      this.#keep(file, { warnings: [], outcome: asConveyorError(thrown) });
      return false;
    }
  }

  /** Only the first file gets the reason, which can be long. */
  #refuseAll(files: readonly FilePipeline[], reason: ConveyorError): void {
    const first = files[0]!;
    for (const file of files) {
      const outcome = file === first ? reason : new ConveyorError(
        reason.code,
        `Cannot apply pipeline ${
          quote(file.config.id)
        }: it must change together with pipeline ${
          quote(first.config.id)
        }, which was refused`,
      );
      this.#keep(file, { warnings: [], outcome });
    }
  }

  #keep(file: FilePipeline, result: ApplyResult): void {
    this.results.set(file, result);
    if (this.#isRefused(file)) this.#refused.push(file.config);
  }

  #isRefused(file: FilePipeline): boolean {
    return this.results.get(file)!.outcome instanceof ConveyorError;
  }

  #warnOfRefused(group: JointCall["changes"]): void {
    const readers = group.filter(({ after }) => after.enabled);
    const accepted = readers.filter(({ file }) => !this.#isRefused(file!));
    for (const { file, before, after, sources } of readers) {
      if (before?.enabled || !this.#isRefused(file!)) continue;
      const running = accepted
        .find((other) => !other.sources.isDisjointFrom(sources));
      if (running === undefined) continue;
      this.#port.warn(
        `Pipeline ${quote(after.id)} was refused. Until it runs, it misses ` +
          `the records that pipeline ${quote(running.after.id)} reads and acks`,
      );
    }
  }
}

export function isUnanswered(outcome: unknown): boolean {
  return outcome instanceof ConveyorError && outcome.code === Code.Unavailable;
}

function resultOf(
  file: FilePipeline,
  { version, warnings, code, error, faults }: AppliedPipeline,
): ApplyResult {
  if (error !== "") {
    const refusal = new ConveyorError(code, error, { details: faults });
    return { warnings, outcome: withLines(file, refusal) };
  }
  if (version === 0n) return { warnings, outcome: "unchanged" };
  return { warnings, outcome: version === 1n ? "created" : "updated" };
}
