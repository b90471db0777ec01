/** One thing that an edit does to data, and its line once a server has said how much is unread. */
import { type FieldViolation, quote } from "../../../base/errors.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import type { Unread } from "../../../connectors/shared/contract/input.ts";
import type { ConnectorSettings } from "../../../core/topology/types.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { shownId } from "../shown_ids.ts";

export interface Effect {
  /** Sentences with shown ids. Without them, the effect has a line only if data is skipped. */
  readonly text?: string | undefined;
  readonly skip?: Skip | undefined;
  readonly advice?: string | undefined;
  /** The stored id of a source that comes back to its position, and so reads what its removal has skipped. */
  readonly resumes?: string;
  /** The reason to refuse a rename that would skip or repeat data. */
  readonly fault?: FieldViolation;
}

/** The data that a source has not read at the time of the edit is never read. */
export interface Skip {
  /** A stored pipeline, so a preview dials no server that only its request names. */
  readonly plan: Plan;
  readonly source: StageName & ConnectorSettings;
  /** Names the data: `topic "orders"`. */
  readonly place: string;
  /** A stage with a position in the same data. What that stage has not read either is not skipped. */
  readonly heirId?: string;
  /** The stage that gets the gap. Undefined if the loss is not final, or if the driver reports it. */
  readonly gapAt?: StageName | undefined;
}

/** What the cluster knows about the stages of an edit, by their stored ids. */
export interface Known {
  /** True if the source has a cursor or an offset, and was not reset since. */
  hasPosition(plan: Plan, source: PlannedStage): boolean;
  /** True if the source has begun to read, even if none of its records is settled yet. */
  hasRun(plan: Plan, source: PlannedStage): boolean;
  /** The servers of a source with its secrets filled in. No line may show them. */
  serversOf(source: PlannedStage): readonly string[];
  /** True while a reset sends settled records to this sink by its name. */
  isRewound(stageId: string): boolean;
  /** The number of dead letters. */
  lettersAt(stageId: string): number;
}

/** `unread` is undefined if the server did not say it. The result is undefined if nothing is skipped. */
export function lossText(
  { place }: Pick<Skip, "place">,
  unread: Unread | undefined,
): string | undefined {
  if (unread === undefined) {
    return `Any unread data of ${place} is never read (its amount is unknown)`;
  }
  const { amount, unit, isPartial } = unread;
  if (amount <= 0) return undefined;
  const count = isPartial ? `at least ${amount}` : amount;
  return `The unread ${unit} of ${place} are never read (${count})`;
}

export function lineOf(
  { text, advice }: Effect,
  loss: string | undefined,
): string | undefined {
  return (text ?? loss) && [text, loss, advice].filter(Boolean).join(". ");
}

/** The shown id of a stage, in quotes. */
export function nameOf({ config }: PlannedStage): string {
  return quote(shownId(config));
}

export function wasAdvice(old: PlannedStage, heir: PlannedStage): string {
  return `If this is a rename, add "was: ${shownId(old.config)}" to ${
    nameOf(heir)
  }`;
}

/** Refuses a stage that takes the place of `old` without its state. `harm` is a sentence about that. */
export function wasFault(
  old: PlannedStage,
  heir: PlannedStage,
  { config }: Plan,
  harm: string,
): Effect {
  const at = config.stages.findIndex(({ id }) => id === heir.id);
  const description = `must be ${nameOf(old)}, because ${
    nameOf(heir)
  } takes the place of that stage. ${harm}`;
  return { fault: { field: `stages[${at}].was`, description } };
}
