/** Finds the access folder of a router. With `--generate-access`, as in the image, the first start creates one. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { isLocalAddress } from "../../../base/address_forms.ts";
import { log } from "../../../base/log.ts";
import { withFolder } from "../../settings/access_dir.ts";
import { configuredProtection } from "../../settings/access_settings.ts";
import type { Configuration } from "../../settings/configuration.ts";
import { accessDirDefault } from "../../../core/net/access/access_folder.ts";
import { defaultHost } from "../../../core/net/access/exposure.ts";

/** Only one start needs it, and it loads the library for certificates. */
const foldersModule = new URL("../access/folders.ts", import.meta.url);
type Folders = typeof import("../access/folders.ts");

/** A new volume can have the first, and a start that was killed leaves the second. */
const emptyEntries = ["lost+found", "access.part"];

export async function withRouterAccess(
  config: Configuration,
): Promise<Configuration> {
  const given = withFolder(config, "routers");
  if (!config.isOn("access.generate")) return given;
  const directory = join(config.textOrDefault("cluster.data_dir"), "access");
  if (isFirstOpenStart(given)) {
    const { createFolders }: Folders = await import(foldersModule.href);
    await createFolders(directory, []);
    log.info("Tokens and certificates created", { folder: directory });
  }
  return servingOthers(
    withFolder(config, "routers", [accessDirDefault, directory]),
  );
}

/** Routers of a cluster would refuse each other's tokens, and a used directory has clients without one. */
function isFirstOpenStart(config: Configuration): boolean {
  const { tokens, tls } = configuredProtection(config);
  const listened = config.text("grpc.listen_addr") ?? "0.0.0.0";
  const isInCluster = config.text("cluster.advertise_addr") !== undefined ||
    ["peers", "join", "founders"].some((name) =>
      config.list(`cluster.${name}`).length > 0
    );
  if (
    tokens !== "off" || tls !== "off" || isInCluster || isLocalAddress(listened)
  ) return false;
  const dataDir = config.textOrDefault("cluster.data_dir");
  return !existsSync(dataDir) ||
    readdirSync(dataDir).every((name) => emptyEntries.includes(name));
}

/** Nobody reaches the loopback of a container. On every interface, the router refuses to start, and names the step. */
function servingOthers(config: Configuration): Configuration {
  if (!isLocalAddress(defaultHost(configuredProtection(config)))) return config;
  const everyInterface = { value: "0.0.0.0", place: "--listen-addr" };
  return config.withDefaults(new Map([["grpc.listen_addr", everyInterface]]));
}
