/** Names all grants that the files of `serve` lack. A router's own error names only the first of each stage. */
import {
  hasReference,
  referencesIn,
} from "../../../connectors/shared/secrets/secret_references.ts";
import { parseAddress } from "../../../core/net/address.ts";
import {
  addressStages,
  serviceStages,
} from "../../../pipelines/plan/checks/address_checks.ts";
import { hostedStages } from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import {
  grantForms,
  type Grants,
} from "../../../router/hosting/stages/grants.ts";
import { shellWord } from "../../../base/option_words.ts";

/** Undefined if nothing is missing. It reads no reference, because the log would then show a value that is not granted. */
export function grantAdvice(
  plans: readonly Plan[],
  grants: Grants,
): string | undefined {
  const parts = plans.flatMap(({ running }) => running.parts);
  const addresses = plans.flatMap(addressStages).map(({ address }) => address);
  const references = [
    ...plans.flatMap(hostedStages).map((stage) =>
      stage.kind === "connector"
        ? stage.options
        : JSON.stringify([stage.secrets, stage.config])
    ),
    JSON.stringify(plans.flatMap(serviceStages)),
  ].flatMap(referencesIn);
  const targets = addresses.filter(({ url }) => !hasReference(url)).map((
    { url },
  ) => parseAddress(url).target);
  const after = (scheme: string) =>
    targets.filter((each) => each.startsWith(scheme)).map((each) =>
      each.slice(scheme.length)
    );
  const named = (wanted: string) =>
    references.filter(({ kind }) => kind === wanted).map(({ name }) => name);
  const paths = [
    ...parts.flatMap(({ facts }) => facts.uses?.paths ?? []),
    ...after("unix:"),
  ];
  const hosts = [
    ...after("dns:"),
    ...parts.flatMap(({ facts }) => facts.uses?.hosts ?? []),
    ...plans.flatMap(hostedStages).flatMap((stage) =>
      stage.kind === "function" && stage.network?.hosts || []
    ),
  ];
  const flags = grants.flagsFor({
    env: named("env"),
    dirs: [...paths.filter((path) => !hasReference(path)), ...named("file")],
    hosts: hosts.filter(grantForms.hosts.fits),
  });
  if (flags.length === 0) return undefined;
  return [
    ...grants.isEmpty
      ? [
        "Other machines can reach this router, so it grants connectors nothing.",
        "To serve only this machine, set: --listen-addr=127.0.0.1:50051",
      ]
      : [],
    `To grant what the pipelines use, set: ${flags.map(shellWord).join(" ")}`,
    ...references.length > 0
      ? [
        "A host or a path inside a reference needs --connector-hosts or --connector-dirs too.",
      ]
      : [],
  ].join("\n");
}
