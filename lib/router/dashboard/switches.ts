/** Pauses and resumes a pipeline for the page. The readers of a shared source switch together. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import {
  sentenceFor,
  shownRelated,
} from "../../core/net/access/shown_sentences.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { noPipeline } from "../hosting/stages/replicated_gaps.ts";
import type { OwnRouter } from "./processes.ts";
import type { Switched, SwitchGroup } from "./types.ts";

interface Switch {
  readonly pipeline: string;
  readonly action: "pause" | "resume";
}

const commands = { pause: "disable", resume: "enable" } as const;

/** Checks the switch of this pipeline alone, and changes nothing. A refusal names the readers that belong to it. */
export function switchGroup(
  { pipelines }: State,
  admin: OwnRouter["admin"],
  { pipeline, action }: Switch,
  reach: Reach | undefined,
): SwitchGroup {
  const { pipelineId } = pipelines.shownAs(pipeline) ?? noPipeline(pipeline);
  const step = { pipelineId, enabled: action === "resume", author: "" };
  try {
    admin.edits.readers.require({ steps: [{ setPipelineEnabled: step }] });
    return { readers: [pipeline], refusal: "" };
  } catch (error) {
    if (!(error instanceof ConveyorError)) throw error;
    const group = shownRelated(error.related, reach)
      .find(({ command }) => command === commands[action]);
    if (group?.hidden === 0) return { readers: group.names, refusal: "" };
    const refusal = sentenceFor(error.message, error.related, reach);
    return { readers: [], refusal };
  }
}

/** `readers` is the number of pipelines that the user has confirmed. For another group, the pipeline goes alone. */
export async function switchPipelines(
  state: State,
  admin: OwnRouter["admin"],
  asked: Switch & { readonly readers: number },
  by: CallContext,
): Promise<Switched> {
  if (asked.readers > 1) {
    const { readers } = switchGroup(state, admin, asked, by.reach);
    if (readers.length === asked.readers) {
      return await switchAll(admin, asked, [...readers], by);
    }
  }
  const pipelineId = asked.pipeline;
  const { error, warnings = [] } = asked.action === "resume"
    ? await admin.enablePipeline({ pipelineId }, by)
    : await admin.disablePipeline({ pipelineId, drain: false }, by);
  if (error) throw new ConveyorError(Code.FailedPrecondition, error);
  return { warnings };
}

async function switchAll(
  admin: OwnRouter["admin"],
  { action }: Switch,
  ids: string[],
  by: CallContext,
): Promise<Switched> {
  const { warnings = [], disabled = [] } = await admin.joint.changePipelines({
    enable: action === "resume" ? ids : [],
    disable: action === "pause" ? ids : [],
    apply: [],
    retire: [],
    successors: [],
    drain: false,
  }, by);
  const error = disabled.find((each) => each.error)?.error;
  if (error) throw new ConveyorError(Code.FailedPrecondition, error);
  return { warnings };
}
