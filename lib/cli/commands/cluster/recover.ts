/** `recover`: makes a cluster from one surviving data directory, whether its router runs or not. */
import { notAccepted } from "../../../base/errors.ts";
import { configured } from "../../process/run_server.ts";
import { serverSettings } from "../../settings/server_settings.ts";
import { KnownPeers } from "../../../core/cluster/store/known_peers.ts";
import { openKvStore } from "../../../core/cluster/store/open_kv_store.ts";
import { storedIdentity } from "../../../core/cluster/store/stored_identity.ts";
import { order } from "../../../router/recovery/orders.ts";
import {
  cannotRecover,
  type Step,
  takeStep,
} from "../../../router/recovery/recovery.ts";
import { installAtRest } from "../../../router/recovery/remains.ts";
import type { Call } from "../../command.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";

export async function recover(call: Call): Promise<void> {
  const { flags, say } = call;
  if (flags.text("router") !== undefined) {
    throw notAccepted("--router", "run this command on the router's machine");
  }
  const directory = flags.text("data-dir") ??
    (await configured(serverSettings, { file: undefined, flags: new Map() }))
      .textOrDefault("cluster.data_dir");
  requirePermissions({ read: [directory], write: [directory] });
  const take = (step: Step): Promise<string> =>
    order(directory, step, () => atRest(step, directory, call));
  say(await take("look"));
  if (!flags.isSet("yes")) {
    if (!Deno.stdin.isTerminal()) {
      throw notAccepted("recover", "no terminal can confirm it; add --yes");
    }
    if (prompt('Type "yes" to recover:')?.trim() !== "yes") {
      throw cannotRecover('the answer was not "yes". Nothing was changed');
    }
  }
  say(await take("recover"));
}

async function atRest(
  step: Step,
  directory: string,
  { session }: Call,
): Promise<string> {
  const identity = await storedIdentity(directory);
  if (!identity) {
    throw cannotRecover(
      `data directory "${directory}" has no cluster. Name a surviving directory with --data-dir`,
    );
  }
  try {
    await using store = await openKvStore({ identity, directory });
    const met = await KnownPeers.open(directory);
    return await takeStep(step, {
      store,
      storeOf: (nodeId) => met.get(nodeId) ?? "",
      dial: (address) => session.optionsFor(address),
      install: (snapshot) => installAtRest(store, snapshot),
    });
  } finally {
    await keepOwner(directory);
  }
}

/** If root runs the command, the router's user could not read the files that it has made. */
async function keepOwner(directory: string): Promise<void> {
  const { uid, gid } = await Deno.stat(`${directory}/raft.kv`);
  for (const name of ["opened", "lock", "raft.mark"]) {
    await Deno.chown(`${directory}/${name}`, uid, gid).catch(() => {});
  }
}
