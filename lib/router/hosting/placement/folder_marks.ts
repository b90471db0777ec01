/**
 * Finds out whether routers share a folder. One router makes an empty hidden folder in it, and the others
 * look for that mark. A folder that cannot be written is known by its inode and the time of its last change.
 */
import { dirname, join, resolve } from "node:path";
import { placementService } from "../../../../proto/services.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { askMs } from "./limits.ts";
import { exists, filesOf } from "./stage_needs.ts";

const markName = /^\.conveyor-mark-[\da-f-]{36}$/;

/** Asks these routers whether they share the folder of a stage with this one. A router that does not answer is not listed. */
export async function askForSharing(
  stage: ConnectorStage,
  nodeIds: readonly number[],
  host: ConnectorHost,
): Promise<ReadonlyMap<number, boolean>> {
  const answers = new Map<number, boolean>();
  if (nodeIds.length === 0) return answers;
  const folder = await nearestFolder(stage, host);
  const name = `.conveyor-mark-${crypto.randomUUID()}`;
  const isMade = await makeMark(join(folder, name), host);
  try {
    const mark = isMade ? name : await stampOf(folder);
    await Promise.all(nodeIds.map((nodeId) =>
      host.peers!.call(
        nodeId,
        placementService.methods.seeMark,
        { connector: stage, mark },
        { timeoutMs: askMs },
      ).then(({ isSeen }) => answers.set(nodeId, isSeen), () => {})
    ));
    return answers;
  } finally {
    if (isMade) await Deno.remove(join(folder, name)).catch(() => {});
  }
}

export async function seesMark(
  stage: ConnectorStage,
  mark: string,
  host: ConnectorHost,
): Promise<boolean> {
  const folder = await nearestFolder(stage, host);
  return markName.test(mark)
    ? await exists(join(folder, mark))
    : mark !== "" && await stampOf(folder) === mark;
}

/** Changes when the folder of a stage is created or mounted. */
export async function folderIdentity(
  stage: ConnectorStage,
  host: ConnectorHost,
): Promise<string> {
  return await identityNear(await nearestFolder(stage, host));
}

/** The identity of an absolute path. If that does not exist, the nearest folder above it counts. */
export function identityNear(path: string): Promise<string> {
  return Deno.stat(path).then(
    ({ dev, ino }) => `${dev}:${ino}:${path}`,
    (error) =>
      path === dirname(path)
        ? Promise.reject(error)
        : identityNear(dirname(path)),
  );
}

/** A sink creates its folder with the first record. Until then the folder above it counts. */
async function nearestFolder(
  stage: ConnectorStage,
  host: ConnectorHost,
): Promise<string> {
  let folder = resolve((await filesOf(stage, host))?.folder ?? "/");
  while (folder !== dirname(folder) && !await exists(folder)) {
    folder = dirname(folder);
  }
  return folder;
}

async function makeMark(path: string, host: ConnectorHost): Promise<boolean> {
  try {
    host.grants.requirePath(path);
    await Deno.mkdir(path);
    return true;
  } catch {
    return false;
  }
}

function stampOf(folder: string): Promise<string> {
  return Deno.stat(folder).then(
    ({ ino, ctime }) => `${ino}:${ctime?.getTime()}`,
    () => "",
  );
}
