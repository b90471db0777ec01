/** What the stages of a run of `once` share with that run. */
import type { AppendingSink } from "../../../connectors/shared/contract/facts.ts";
import type { StageRun } from "../../../connectors/shared/contract/contract.ts";
import type { TableRows } from "../../../connectors/shared/contract/snapshot.ts";

export interface LocalRun {
  /** A stored id, so it is set when the state is loaded. */
  reads: string | undefined;
  readonly run: Omit<StageRun, "input" | "wrote">;
  /** By stage id: about how many records a source has for this run. */
  readonly expected: Map<string, number>;
  /** The rows of each table of a snapshot that each sink has written. */
  readonly written: Map<string, TableRows & { stageId: string }>;
  /** Gets the reason of each stage whose server did not answer its check. */
  readonly unchecked: string[];
  /** By the id of a source with a cursor. */
  readonly appending: Map<string, AppendingSink>;
}
