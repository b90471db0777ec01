/** Keeps the notes of the connectors that leave out data, and finds their problems. */
import type { Clock } from "../../base/clock.ts";
import type { Omission } from "../../base/problem.ts";
import type { StageName } from "../../connector/contract.ts";
import { warnedNamesMax } from "../../connector/limits.ts";
import { eventLastsMs } from "../../monitor/limits.ts";
import type { Finding } from "../../monitor/problems/finding.ts";
import { omissionKinds } from "./omission_kinds.ts";

interface Note {
  readonly finding: Finding;
  readonly endMs: number;
}

export class Omissions {
  readonly #clock: Clock;
  /** By driver, because the old and the new driver of an edited stage run side by side for a moment. */
  readonly #notes: Map<object, Map<string, Note>> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  note(
    driver: object,
    { pipelineId: pipeline, stageId: stage }: StageName,
    { kind, part = "", isOver }: Omission,
    detail: string,
  ): void {
    const notes = this.#notes.getOrInsert(driver, new Map());
    notes.delete(kind + part);
    if (isOver || notes.size >= warnedNamesMax) return;
    const { lasts, ...words } = omissionKinds[kind];
    notes.set(kind + part, {
      finding: {
        kind: "data_left_out",
        pipeline,
        stage,
        subject: kind,
        detail,
        ...words,
      },
      endMs: lasts ? Infinity : this.#clock.monotonicMs() + eventLastsMs,
    });
  }

  remove(driver: object): void {
    this.#notes.delete(driver);
  }

  *findings(): Iterable<Finding> {
    const nowMs = this.#clock.monotonicMs();
    for (const [driver, notes] of this.#notes) {
      for (const [key, { finding, endMs }] of notes) {
        if (nowMs < endMs) yield finding;
        else notes.delete(key);
      }
      if (notes.size === 0) this.remove(driver);
    }
  }
}
