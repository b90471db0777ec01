/** Names all grants that the files of `serve` lack. A router's own error names only those of one pipeline. */
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { Grants } from "../../../router/hosting/stages/grants.ts";
import {
  flagsText,
  referencesOf,
  stagesWithGrants,
  wantedGrants,
} from "../../../router/hosting/stages/wanted_grants.ts";

/** Undefined if nothing is missing. */
export async function grantAdvice(
  plans: readonly Plan[],
  grants: Grants,
): Promise<string | undefined> {
  const wanted = await wantedGrants(plans, grants);
  const flags = flagsText(grants, wanted);
  if (flags === "") return undefined;
  return [
    ...grants.isEmpty
      ? [
        "Other machines can reach this router, so it grants connectors nothing.",
        "To serve only this machine, set: --listen-addr=127.0.0.1:50051",
      ]
      : [],
    `To grant what the pipelines use, set: ${flags}`,
    ...plans.flatMap(stagesWithGrants).flatMap(referencesOf).length > 0
      ? [
        "A host or a path inside a reference needs --connector-hosts or --connector-dirs too.",
      ]
      : [],
  ].join("\n");
}
