/** Gives operators a stored pipeline in a form that `apply` takes. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { withCurrentOptions } from "./current_form.ts";
import { type Identified, withStages } from "./shown_ids.ts";

/** A stored pipeline as its file has it. */
export function shownConfig(stored: PipelineConfig): PipelineConfig {
  const config = withCurrentOptions(stored);
  return withStages(shown(config), config.stages.map(shown));
}

function shown<Part extends Identified>(part: Part): Part {
  const { shownId: id = part.id, ...rest } = part;
  return { ...rest, id } as Part;
}
