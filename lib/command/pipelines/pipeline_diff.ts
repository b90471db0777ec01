/** Compares the pipeline of a file with the stored one, in the form that `get` prints. */
import { withKeysOf } from "../../plan/key_collisions.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { writeForm } from "../../../clients/forms/write_form.ts";
import { pipelineType } from "../../apply/pipeline_file.ts";
import { render } from "../render.ts";
import { lineDiff } from "./line_diff.ts";

/** The lines that applying `config` would change. */
export function pipelineDiff(
  stored: PipelineConfig | undefined,
  config: PipelineConfig,
): string[] {
  const before = stored ? textOf(stored) : "";
  return lineDiff(before, textOf(withKeysOf(stored, config)));
}

function textOf(config: PipelineConfig): string {
  const forms = writeForm(pipelineType, config);
  return render("yaml", { forms, table: () => [] });
}
