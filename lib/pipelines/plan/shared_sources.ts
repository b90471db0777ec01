/** Says which sources a stage reads. The pipelines that read one source share its acks and its offset. */
import type { StageOutline } from "../../core/cluster/state/pipeline_outline.ts";
import { sourceIdFor } from "../../core/cluster/state/pull_assignments.ts";
import {
  type SelectedFrom,
  sourcesOf,
} from "../../core/cluster/state/selection.ts";

export type SourceChoice = Pick<StageOutline, "service" | "groupId" | "labels">;

/** Finds the ids of the registered sources that a stage selects. */
export type FindSources = (choice: SourceChoice) => readonly string[];

/** Two stages read the same source if they have one of these names in common. The first name is the stage's own. */
export function sourceNames(
  choice: SourceChoice,
  find: FindSources,
): readonly string[] {
  const { service, groupId, labels } = choice;
  const parts = [
    service,
    groupId && `group=${groupId}`,
    ...Object.entries(labels).map((label) => label.join("=")).sort(),
  ];
  return [parts.filter((part) => part !== "").join(" "), ...find(choice)];
}

export function sourcesInState(state: SelectedFrom): FindSources {
  return (choice) => sourcesOf(state, choice, true).map(sourceIdFor);
}
