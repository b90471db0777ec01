/**
 * A pipeline that is read once. Each check of `apply`, `once`, replay and reset is a function of a plan.
 * A part is worked out when it is first used, because most users of a stored pipeline need only one.
 */
import type { PipelineConfig, Stage } from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { withBufferStages } from "../../core/topology/buffer_stages.ts";
import { type LongForm, longForm } from "../../core/topology/long_form.ts";
import type { PipelineResult } from "../../core/topology/pipeline.ts";
import type { CompiledPipeline } from "../../core/topology/types.ts";
import { addressFaults } from "./checks/address_checks.ts";
import {
  aggregateFaults,
  aggregateWarnings,
} from "./checks/aggregate_checks.ts";
import { batchWarnings } from "./checks/batch_checks.ts";
import { bufferFaults, bufferWarnings } from "./checks/buffer_checks.ts";
import {
  cellFaults,
  withImpliedOptions,
  withoutImpliedOptions,
} from "./cell_paths.ts";
import { compileWithFacts } from "./compile.ts";
import { currentForm } from "./current_form.ts";
import { edgeFaults, edgeWarnings } from "./checks/edge_checks.ts";
import { letterSinkFaults } from "./checks/letter_checks.ts";
import { lateWriteWarnings } from "./checks/late_write_checks.ts";
import { lookupWarnings } from "./checks/lookup_checks.ts";
import { pullFaults } from "./checks/pull_checks.ts";
import { repeatFaults, repeatWarnings } from "./checks/repeat_checks.ts";
import { mirrorFaults } from "./mirror_paths.ts";
import { pipelineLevel } from "./pipeline_level.ts";
import { type PlannedStage, type Reading, readingOf } from "./reading.ts";
import { referenceFaults, withConfigMarks } from "./checks/reference_checks.ts";
import { replaceFaults } from "./checks/replace_checks.ts";
import { withoutRoleFaults } from "./checks/role_checks.ts";
import { secretFaults, secretWarnings } from "./checks/secret_checks.ts";
import { snapshotFaults } from "./checks/snapshot_checks.ts";
import { wasFaults } from "./edits/renames.ts";
import { scheduleWarnings } from "./checks/schedule_checks.ts";

/** The plan of a pipeline as a user wrote it. */
export function planOf(written: PipelineConfig): Plan {
  const form = longForm(written);
  const config = withConfigMarks(withoutImpliedOptions(form.config));
  return withImpliedOptions(new Plan(config, form));
}

export class Plan {
  /** The long form, which routers store. */
  readonly config: PipelineConfig;
  readonly #written: Omit<LongForm, "config"> | undefined;
  #current: PipelineConfig | undefined;
  #reading: Reading | undefined;
  #compiled: PipelineResult | undefined;
  #running: Plan | undefined;

  /** Without `written`, the pipeline was accepted before. Rules that came later do not apply to it. */
  constructor(config: PipelineConfig, written?: Omit<LongForm, "config">) {
    this.config = config;
    this.#written = written;
  }

  /** The plan after a change to some stages, which keep their places. */
  withStages(stages: Stage[]): Plan {
    const isSame = stages.every((each, at) => each === this.config.stages[at]);
    return isSame ? this : new Plan({ ...this.config, stages }, this.#written);
  }

  /** The same pipeline under other ids. */
  withConfig(config: PipelineConfig): Plan {
    return new Plan(config, this.#written);
  }

  /** A pipeline without an id gets one from the router. */
  named(id: string): Plan {
    if (id === this.config.id) return this;
    return new Plan({ ...this.config, id }, this.#written);
  }

  /** The configuration without old forms. The options, the facts and the graph come from it. */
  get current(): PipelineConfig {
    if (this.#written) return this.config;
    return this.#current ??= currentForm(this.config, (config) => {
      const plan = new Plan(config);
      plan.#current = config;
      return plan;
    });
  }

  get reading(): Reading {
    return this.#reading ??= readingOf(
      this.config,
      this.current,
      !this.#written,
    );
  }

  get stages(): readonly PlannedStage[] {
    return this.reading.stages;
  }

  /** The stages, and the connector for dead letters. */
  get parts(): readonly PlannedStage[] {
    const { stages, letterSink } = this.reading;
    return letterSink ? [...stages, letterSink] : stages;
  }

  /** The graph, without the stages of a buffer. */
  get compiled(): PipelineResult {
    return this.#compiled ??= compileWithFacts(this, !this.#written);
  }

  /** Undefined if the graph has a fault. */
  get pipeline(): CompiledPipeline | undefined {
    return this.compiled.kind === "valid" ? this.compiled.pipeline : undefined;
  }

  /** The plan that a router runs. It has stages in place of a buffer. */
  get running(): Plan {
    return this.#running ??= this.config.buffer
      ? new Plan(withBufferStages(this.config), this.#written)
      : this;
  }

  /** All reasons to refuse the pipeline that need no server, at the places that the user wrote. */
  get faults(): readonly FieldViolation[] {
    const { compiled } = this;
    const ofGraph = [
      ...compiled.kind === "invalid" ? compiled.faults : mirrorFaults(this),
      ...bufferFaults(this),
      ...this.#written ? referenceFaults(this.config) : [],
    ].map((fault) => this.#written?.writtenAt(fault) ?? fault);
    // A misspelt stage in a chain is a fault of two edges.
    const distinct = new Map(
      ofGraph.map((each) => [JSON.stringify(each), each]),
    );
    return [
      ...this.#written?.faults ?? [],
      ...withoutRoleFaults(this, [...distinct.values()]),
      ...edgeFaults(this),
      ...replaceFaults(this),
      ...snapshotFaults(this),
      ...aggregateFaults(this),
      ...letterSinkFaults(this),
      ...secretFaults(this),
      ...addressFaults(this),
      ...this.#written ? cellFaults(this) : [],
      ...this.#written ? repeatFaults(this) : [],
      ...this.#written ? pullFaults(this.config) : [],
      ...this.#written ? wasFaults(this.config) : [],
    ];
  }

  /** The warnings about a valid pipeline that need neither a server nor other pipelines. */
  get warnings(): readonly string[] {
    return [
      ...aggregateWarnings(this),
      ...batchWarnings(this),
      ...bufferWarnings(this),
      ...edgeWarnings(this),
      ...lateWriteWarnings(this),
      ...lookupWarnings(this),
      ...repeatWarnings(this),
      ...scheduleWarnings(this),
      ...secretWarnings(this),
    ];
  }

  /** The command level that each router needs to run the pipeline. */
  get level(): number {
    return pipelineLevel(this.running.parts);
  }

  /** Names what the connectors create on their servers: `replication slot "orders"`. */
  get created(): readonly string[] {
    const { stages } = this.running;
    return [...new Set(stages.flatMap(({ facts }) => facts.creates ?? []))];
  }
}
