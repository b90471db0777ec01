/** `dev`: a router on loopback that watches its pipeline files, and the programs of a Procfile beside it. */
import { listenerUrl } from "../../../base/address_forms.ts";
import { joinNeeds } from "../../../base/permissions.ts";
import { thisSystem } from "../../../base/platform.ts";
import type { Command, Served } from "../../process/run_server.ts";
import { devSettings, procfileKey } from "../../settings/dev_settings.ts";
import { serverSettings } from "../../settings/server_settings.ts";
import { routerCommand, type ServeOptions } from "../serve/serve.ts";
import { Programs } from "./programs.ts";

/** The services have stopped before the router, so it gains nothing by a long wait for their records. */
const devDrainMs = 1_000;

interface DevOptions {
  readonly serve: ServeOptions;
  readonly programs: Programs;
}

const fixedValues = new Map([
  ["pipelines.path", { value: ".", place: "FILE_OR_FOLDER" }],
  ["pipelines.watch", { value: true, place: "dev" }],
  ["grpc.drain_timeout_ms", { value: devDrainMs, place: "dev" }],
]);

export const devCommand: Command<DevOptions> = {
  name: "router",
  usage: "dev [FILE_OR_FOLDER] [flags]",
  settings: devSettings,
  // An access folder in the project is for other machines.
  withAccess: (config) =>
    config.withSettings(serverSettings).withDefaults(fixedValues),
  optionsOf: async (config, read) => ({
    programs: new Programs(config.textOrDefault(procfileKey)),
    serve: await routerCommand.optionsOf(config, read),
  }),
  needsOf: (config) =>
    joinNeeds(routerCommand.needsOf(config), { read: ["."] }),
  make: async ({ serve, programs }) =>
    withPrograms(await routerCommand.make(serve), programs),
};

/** The programs start only after the router, so that they never meet another router at its port. */
function withPrograms(router: Served, programs: Programs): Served {
  const hasHangup = thisSystem !== "windows";
  const close = async (): Promise<void> => {
    await programs.close();
    await router.close();
  };
  // The terminal was closed.
  if (hasHangup) Deno.addSignalListener("SIGHUP", close);
  return {
    ...router,
    start: async () => {
      const fields = await router.start();
      void programs.watch({
        CONVEYOR_ROUTER: listenerUrl(`${fields.grpc}`, false),
        // Python would keep its lines until a buffer is full.
        PYTHONUNBUFFERED: "1",
      });
      return fields;
    },
    close,
  };
}
