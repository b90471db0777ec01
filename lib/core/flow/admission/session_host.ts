/** The parts of the flow that the session of a source uses. */
import type { FlowContext } from "../flow_context.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import type { Crowding } from "./crowding.ts";
import type { SourceHolds } from "./source_holds.ts";
import type { SourceSession } from "./source_session.ts";
import type { Sources } from "./sources.ts";

export interface SessionHost {
  readonly context: FlowContext;
  readonly sources: Sources;
  readonly pipelines: Pipelines;
  readonly holds: SourceHolds;
  readonly crowding: Crowding;
  /** The one pipeline that gets the records. Empty if all pipelines of the source do. */
  readonly pipelineId: string;
  /** Commits the refused records that hold offsets back. Resolves with false if the commit failed. */
  readonly held: () => Promise<boolean>;
  /** Resolves after one attempt to store the offsets. */
  readonly sessionClosed: (session: SourceSession) => Promise<void>;
  /** Called when the session waits for room. The flow then calls `update` after each change. */
  readonly sessionWaits: (session: SourceSession) => void;
}
