import { stringify } from "yaml";
import { withKeysOf } from "../plan/key_collisions.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { writeForm } from "../../../clients/forms/write_form.ts";
import { pipelineType } from "../files/pipeline_file.ts";

/** True if applying `config` would store the same pipeline again. */
export function isUnchanged(
  stored: PipelineConfig,
  config: PipelineConfig,
): boolean {
  return textOf(stored) === textOf(withKeysOf(stored, config));
}

/** As `get` prints it. */
export function textOf(config: PipelineConfig): string {
  return stringify(writeForm(pipelineType, config), { lineWidth: 0 });
}
