/**
 * Finishes the deletions that a kill has cut short. It runs only at a start, before the router takes commands.
 * A later attempt could meet an `apply` of the same pipeline, and remove the new slot.
 */
import { existsSync } from "node:fs";
import { messageOf, quote } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import type { PipelinesView } from "../../../core/cluster/state/pipelines.ts";
import type {
  Finder,
  Finding,
} from "../../../core/monitoring/problems/finding.ts";
import {
  type Creator,
  creatorsOf,
} from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { placedStep } from "../placement/placed_step.ts";
import { type DeletionNote, leftNotes } from "./deletion_notes.ts";
import type { ConnectorHost } from "./remote_driver.ts";

/** Resolves with the finder of what could not be removed. Its note stays for the next start. */
export async function finishDeletions(
  host: ConnectorHost,
  pipelines: () => Promise<PipelinesView>,
): Promise<Finder> {
  const notes = leftNotes(host.dataDir!);
  if (notes.length === 0) return () => [];
  const stored = await pipelines();
  const left = await Promise.all(notes.map(async (note) => {
    const findings = await finish(host, note, stored);
    if (findings.length === 0) note[Symbol.dispose]();
    return { path: note.path, findings };
  }));
  return () =>
    left.flatMap(({ path, findings }) =>
      findings.length > 0 && existsSync(path) ? findings : []
    );
}

async function finish(
  host: ConnectorHost,
  { plan, path }: DeletionNote,
  stored: PipelinesView,
): Promise<readonly Finding[]> {
  if (plan === undefined || stored.get(plan.config.id)) return [];
  const pipeline = shownId(plan.config);
  const others = hostedPlans(stored.list());
  const findings: Finding[] = [];
  await Promise.all(
    creatorsOf(plan).map(async (creator) => {
      const { stage, created } = creator;
      try {
        const reason = isNamedBy(others, creator, plan)
          ? "Another pipeline names it"
          : await placedStep(host, plan, stage, "remove");
        if (reason === undefined) return;
        const fields = { pipeline, created, reason };
        log.warn("Keeping what a deleted pipeline has used", fields);
      } catch (error) {
        findings.push({
          kind: "deletion_unfinished",
          subject: `${pipeline}/${stage.stageId}`,
          text: `Cannot remove ${created} of the deleted pipeline ${
            quote(pipeline)
          }`,
          detail: messageOf(error),
          nextStep:
            `When its server answers, restart the router. Or remove it by hand, and delete the router's file ${path}`,
        });
      }
    }),
  );
  return findings;
}

/** A server can have several addresses, so the name alone counts. Each file in the data directory has one pipeline. */
function isNamedBy(
  others: readonly Plan[],
  { stage, created }: Creator,
  { running }: Plan,
): boolean {
  const { facts } = running.parts.find(({ id }) => id === stage.stageId)!;
  return !facts.isInDataDir &&
    others.some((other) => other.created.includes(created));
}
