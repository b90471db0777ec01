/** The router as a command. With a file or a folder, it applies its pipelines at the start, on SIGHUP, and after a change. */
import { statSync } from "node:fs";
import { routerParts } from "../../../router/router_parts.ts";
import { invalidArgument, notAccepted } from "../../../base/errors.ts";
import { joinNeeds } from "../../../base/permissions.ts";
import type { Command } from "../../process/run_server.ts";
import {
  routerNeeds,
  serverSettings,
  toRouterOptions,
} from "../../settings/server_settings.ts";
import type { RouterServerOptions } from "../../../router/router_options.ts";
import { withRouterAccess } from "./router_access.ts";
import type { FilesOptions } from "./served_files.ts";

export interface ServeOptions extends FilesOptions {
  readonly router: RouterServerOptions;
}

const pathKey = "pipelines.path", watchKey = "pipelines.watch";

export const routerCommand: Command<ServeOptions> = {
  name: "router",
  usage: "server.ts [FILE_OR_FOLDER] [flags]",
  settings: serverSettings,
  withAccess: withRouterAccess,
  optionsOf: async (config, read) => {
    const path = config.text(pathKey);
    if (path !== undefined && !statSync(path, { throwIfNoEntry: false })) {
      const rule = "must name a file or a folder that exists";
      throw invalidArgument(config.placeOf(pathKey), rule, path);
    }
    const watches = config.isOn(watchKey);
    if (watches && path === undefined) {
      const rule = "it needs a file or a folder of pipelines to watch";
      throw notAccepted(config.placeOf(watchKey), rule);
    }
    const disablesRemoved = config.isOn("pipelines.disable_removed");
    const router = await toRouterOptions(config, read);
    return { router, path, watches, disablesRemoved };
  },
  needsOf: (config) => {
    const path = config.text(pathKey);
    return joinNeeds(routerNeeds(config), { read: path ? [path] : [] });
  },
  make: async ({ router: options, ...served }) => {
    const { RouterServer } = await import(
      "../../../router/router_server.ts"
    );
    const router = new RouterServer(options);
    const files = served.path === undefined && !served.disablesRemoved
      ? undefined
      : new (await import("./served_files.ts")).ServedFiles(served, router);
    return {
      start: async () => {
        const { grpc, raft, http } = await router.start();
        await files?.start();
        return { grpc, ...(raft ? { raft } : {}), ...(http ? { http } : {}) };
      },
      pendingChecks: () => routerParts.get(router)!.pendingChecks(),
      run: () => router.run(),
      renew: (renewal) => router.renew(renewal),
      close: async () => {
        files?.close();
        await router.close();
      },
    };
  },
};
