/** The sidecar as a command. */
import { withFolder } from "../settings/access_dir.ts";
import type { Command } from "./run_server.ts";
import { wouldAsk } from "../../base/permissions.ts";
import {
  sidecarNeeds,
  sidecarSettings,
  toSidecarOptions,
} from "../settings/sidecar_settings.ts";
import type { SidecarOptions } from "../../sidecar/sidecar_options.ts";

export const sidecarCommand: Command<SidecarOptions> = {
  name: "sidecar",
  usage: "lib/cli/sidecar_main.ts [flags]",
  settings: sidecarSettings,
  withAccess: (config) => withFolder(config, "sidecars"),
  optionsOf: (config, read) => toSidecarOptions(config, read, firstAddress),
  needsOf: sidecarNeeds,
  hasAllCode: true,
  make: async (options) => {
    const { Sidecar } = await import("../../sidecar/sidecar.ts");
    const sidecar = new Sidecar(options);
    return {
      start: async () => ({ ...await sidecar.start() }),
      run: () => sidecar.run(),
      renew: (renewal) => sidecar.renew(renewal),
      close: () => sidecar.close(),
    };
  },
};

/** An address of this machine that other pods can dial. */
function firstAddress(): string | undefined {
  // Without the permission, the operator must set the address.
  if (wouldAsk({ name: "sys", kind: "networkInterfaces" })) return undefined;
  try {
    return Deno.networkInterfaces().find(({ family, address }) =>
      family === "IPv4" && !address.startsWith("127.")
    )?.address;
  } catch (error) {
    if (error instanceof Deno.errors.NotCapable) return undefined;
    throw error;
  }
}
