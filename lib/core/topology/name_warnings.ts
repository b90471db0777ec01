/**
 * Warns of names with a space at an end or a control character. These are invisible, but make a name
 * differ from the name that a service or an operator uses. A stored pipeline can have such names.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { quote } from "../../base/errors.ts";
import { pipelineFaultsMax } from "../limits.ts";

const invisible = /^\s|\s$|\p{Cc}/u;

/** One warning for each such name of a pipeline, a stage, a service or a group. */
export function nameWarnings(
  { id, stages, deadLetter }: PipelineConfig,
): readonly string[] {
  const names = [
    ["id", id],
    ...stages.flatMap(({ id, serviceSelector: selector }, at) => [
      [`stages[${at}].id`, id],
      [`stages[${at}].service_selector.service_name`, selector?.serviceName],
      [`stages[${at}].service_selector.group_id`, selector?.groupId],
    ]),
    ["dead_letter.sink_service", deadLetter?.sinkService],
  ];
  return names.filter(([, name = ""]) => invisible.test(name))
    .slice(0, pipelineFaultsMax)
    .map(([path, name]) =>
      `${path} ${quote(name)} has a space at an end or a control character; ` +
      "remove it, unless services and commands use exactly this name"
    );
}
