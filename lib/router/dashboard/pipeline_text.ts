/** Writes a kept version of a pipeline as its file. Only a login that may apply it gets its secrets. */
import { stringify } from "yaml";
import { shortPipeline } from "../../../clients/forms/short_pipeline.ts";
import { writeForm } from "../../../clients/forms/write_form.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { schema } from "../../../proto/schema.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { versionAt } from "../../core/cluster/state/history.ts";
import { storedConfig } from "../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../core/cluster/state/state.ts";
import { withoutSecrets } from "../../pipelines/plan/hidden_secrets.ts";
import { configOf } from "../../pipelines/plan/stored_plan.ts";
import { fileLineCharsMax } from "./limits.ts";
import type { Query } from "./query.ts";
import type { PipelineText, Session } from "./types.ts";
import { shownConfig } from "../../pipelines/plan/shown_config.ts";
import { storedIds } from "../../pipelines/plan/shown_ids.ts";

const pipelineType = schema.lookupType("conveyor.router.PipelineConfig");

export function pipelineText(
  state: State,
  query: Query,
  { mayOperate, only }: Session,
): PipelineText {
  const id = query.text("pipeline"), version = query.integer("version");
  const { pipelineId } = storedIds(state.pipelines, id);
  const present = state.pipelines.get(pipelineId);
  const bytes = versionAt(state, pipelineId, version)?.config;
  if (bytes === undefined) {
    throw new ConveyorError(
      Code.NotFound,
      `Version ${version} of pipeline ${quote(id)} is not kept`,
    );
  }
  const config = present?.version === version
    ? configOf(present)
    : storedConfig(bytes)!;
  const shown = mayOperate && only === undefined
    ? config
    : withoutSecrets(config);
  const lines = configText(shownConfig(shown), query.text("form") === "short")
    .split("\n").map((line) =>
      line.length > fileLineCharsMax
        ? `${line.slice(0, fileLineCharsMax)}…`
        : line
    );
  return { text: lines.join("\n") };
}

export function configText(config: PipelineConfig, isShort = false): string {
  const form = isShort
    ? shortPipeline(config)
    : writeForm(pipelineType, config);
  return stringify(form, { lineWidth: 0 });
}
