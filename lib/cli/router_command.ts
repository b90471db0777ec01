/** The router as a command. */
import type { Command } from "./command.ts";
import {
  routerNeeds,
  serverSettings,
  toRouterOptions,
} from "./server_settings.ts";
import type { RouterServerOptions } from "../router/router_options.ts";

export const routerCommand: Command<RouterServerOptions> = {
  name: "router",
  usage: "server.ts [flags]",
  settings: serverSettings,
  optionsOf: toRouterOptions,
  needsOf: routerNeeds,
  make: async (options) => {
    const { RouterServer } = await import("../router/router_server.ts");
    const router = new RouterServer(options);
    return {
      start: async () => {
        const { grpc, raft, http } = await router.start();
        return { grpc, ...(raft ? { raft } : {}), ...(http ? { http } : {}) };
      },
      run: () => router.run(),
      renew: (renewal) => router.renew(renewal),
      close: () => router.close(),
    };
  },
};
