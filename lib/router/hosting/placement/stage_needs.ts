/** Finds out whether this router has the secrets, grants, libraries and files of a stage. No server is asked. */
import { messageOf, quote } from "../../../base/errors.ts";
import { connectorNamed, specOf } from "../../../connectors/connectors.ts";
import { resolvedOptions } from "../../../connectors/connector_options.ts";
import type { LocalFiles } from "../../../connectors/shared/contract/facts.ts";
import type { HostedStage } from "../../../pipelines/plan/hosted_stages.ts";
import { type Placing, Presence } from "../../../pipelines/plan/placement.ts";
import { requireGranted } from "../stages/default_grants.ts";
import { MissingGrant } from "../stages/grants.ts";
import { runStep } from "../stages/hosted_connector.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { requireAllowed } from "../stages/require_allowed.ts";
import { resolveConnector } from "../stages/secrets.ts";
import type { GrantAdvice } from "./grant_lack.ts";

/** By connector and role. A library that has loaded once is not tried again. */
const loads = new Map<string, Promise<unknown>>();

/** Says what the router lacks, without the value of a secret. Undefined if it lacks nothing. */
export async function lackOf(
  stage: HostedStage,
  host: ConnectorHost,
  advise?: GrantAdvice,
): Promise<string | undefined> {
  try {
    await requireGranted(stage, host);
    if (stage.kind === "connector") await requireLibraries(stage, host);
    return undefined;
  } catch (error) {
    return advise && error instanceof MissingGrant
      ? await advise(error)
      : messageOf(error);
  }
}

/** The files of a stage, with the values that references have on this router. They are granted. */
export async function filesOf(
  stage: ConnectorStage,
  host: ConnectorHost,
): Promise<LocalFiles | undefined> {
  const { stage: resolved, secrets } = await resolveConnector(
    stage,
    host.grants,
  );
  requireAllowed(resolved, secrets, host);
  return specOf(stage)?.facts(resolvedOptions(resolved, secrets), stage).files;
}

/** Without `looksInside`, the result is at most `Folder`. */
export async function presenceOf(
  stage: ConnectorStage,
  host: ConnectorHost,
  looksInside = true,
): Promise<Presence> {
  const { folder, path } = (await filesOf(stage, host))!;
  if (!await exists(folder)) return Presence.None;
  const hasFiles = looksInside &&
    (await runStep(host, stage, "hasFiles") ?? await exists(path));
  return hasFiles ? Presence.Files : Presence.Folder;
}

/** A source needs its folder, and a lookup needs its file. A sink creates them. */
export async function missingFiles(
  stage: ConnectorStage,
  { folder, role }: Placing,
  host: ConnectorHost,
): Promise<string | undefined> {
  if (folder === undefined || role === "sink") return undefined;
  const files = await filesOf(stage, host).catch(() => {});
  if (files && await exists(role === "source" ? files.folder : files.path)) {
    return undefined;
  }
  const what = role === "source" ? "the folder" : "its file in";
  return `${what} ${quote(folder)} does not exist`;
}

/** A file with a secret can change or vanish at any time. */
export function hasFileReference(stage: HostedStage): boolean {
  return JSON.stringify(stage).includes("${file:");
}

export function exists(path: string): Promise<boolean> {
  return Deno.stat(path).then(() => true, () => false);
}

async function requireLibraries(
  stage: ConnectorStage,
  host: ConnectorHost,
): Promise<void> {
  if (!connectorNamed(stage.name)?.libraries) return;
  const name = `${stage.name} ${stage.role}`;
  const load = loads.get(name) ?? runStep(host, stage, "ping");
  loads.set(name, load);
  await load.catch((error) => {
    loads.delete(name);
    // A slow start or a crash of the thread is no lack.
    if (error.problem?.kind === "not_loaded") throw error;
  });
}
