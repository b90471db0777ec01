/** Finds all grants that pipelines need, so that one restart of a router can add them. */
import { shellWord } from "../../../base/option_words.ts";
import { resolvedOptions } from "../../../connectors/connector_options.ts";
import { specOf } from "../../../connectors/connectors.ts";
import {
  hasReference,
  type Reference,
  referencesIn,
} from "../../../connectors/shared/secrets/secret_references.ts";
import { parseAddress } from "../../../core/net/address.ts";
import {
  type ServiceStage,
  serviceStages,
} from "../../../pipelines/plan/checks/address_checks.ts";
import {
  type HostedStage,
  hostedStages,
} from "../../../pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { type ConnectorGrants, grantForms, type Grants } from "./grants.ts";
import { functionSecrets, withReferences } from "./secrets.ts";

export type WantedGrants = Required<ConnectorGrants>;

type Stage = HostedStage | ServiceStage;

interface Uses {
  readonly hosts?: readonly string[];
  readonly paths?: readonly string[];
}

export function stagesWithGrants(plan: Plan): Stage[] {
  return [...hostedStages(plan), ...serviceStages(plan)];
}

/**
 * What the stages of `plans` need, as far as `counts` them. A host or a path inside a reference is known only if
 * `readable` grants that reference. Otherwise the advice would show a value that the operator has not granted.
 */
export async function wantedGrants(
  plans: readonly Plan[],
  readable: Grants,
  counts: (plan: Plan, stageId: string) => boolean = () => true,
): Promise<WantedGrants> {
  const env: string[] = [];
  const dirs: string[] = [];
  const hosts: string[] = [];
  for (const plan of plans) {
    for (const stage of stagesWithGrants(plan)) {
      if (!counts(plan, stage.stageId)) continue;
      const uses = await usesOf(stage, readable)
        .catch(() => writtenUses(plan, stage));
      dirs.push(...uses.paths ?? []);
      hosts.push(...uses.hosts ?? []);
      for (const { kind, name } of referencesOf(stage)) {
        (kind === "env" ? env : dirs).push(name);
      }
    }
  }
  return {
    env,
    dirs: dirs.filter((path) => !hasReference(path)),
    hosts: hosts.filter(grantForms.hosts.fits),
  };
}

/** The flags as words of a shell. Empty if `grants` lacks nothing. */
export function flagsText(grants: Grants, wanted: WantedGrants): string {
  return grants.flagsFor(wanted).map(shellWord).join(" ");
}

export function referencesOf(stage: Stage): readonly Reference[] {
  if (stage.kind === "connector") return referencesIn(stage.options);
  const written = stage.kind === "function"
    ? [stage.secrets, stage.config]
    : stage;
  return referencesIn(JSON.stringify(written));
}

/** Rejects if a reference cannot be read. */
async function usesOf(stage: Stage, grants: Grants): Promise<Uses> {
  if (stage.kind === "function") return { hosts: stage.network?.hosts ?? [] };
  if (stage.kind === "connector") {
    const { stage: resolved, secrets } = await withReferences(stage, grants);
    const options = resolvedOptions(resolved, secrets);
    return specOf(resolved)!.facts(options, resolved).uses ?? {};
  }
  if (stage.kind !== "address") return {};
  const { url } = stage.address;
  const { secrets } = await functionSecrets({ url }, grants);
  const { target } = parseAddress(secrets?.url ?? url);
  return target.startsWith("dns:")
    ? { hosts: [target.slice("dns:".length)] }
    : { paths: [target.slice("unix:".length)] };
}

function writtenUses({ running }: Plan, { stageId }: Stage): Uses {
  return running.parts.find(({ id }) => id === stageId)?.facts.uses ?? {};
}
