/** Connects a source to routers or sidecars, and logs while it waits for them. */
import { messageOf } from "../lib/base/errors.ts";
import { log } from "../lib/base/log.ts";
import { requiredObject } from "../lib/base/options.ts";
import {
  connectNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import { RouterChannel } from "./router_channel.ts";
import { RouterNotice, waitForRouter } from "./wait_for_router.ts";
import { refuseUnknownOptions } from "../lib/base/unknown_options.ts";

export function noticeOf(name: "router" | "sidecar"): RouterNotice {
  return new RouterNotice(
    (error) =>
      log.warn(`Waiting for the ${name}`, { reason: messageOf(error) }),
    () => log.info(`The ${name} answers`),
  );
}

/** The options that belong to the connection. `own` names the other options of the client. */
export function connectOptionsIn(
  options: ConnectOptions,
  own: readonly string[],
): ConnectOptions {
  refuseUnknownOptions("SourceClient", options, [...connectNames, ...own]);
  const given = connectNames.filter((name) => name in options);
  return Object.fromEntries(
    given.map((name) => [name, Reflect.get(options, name)]),
  );
}

/** Connects to `routers`, which may be sidecars. */
export function connected(
  routers: string | readonly string[],
  options: ConnectOptions,
  name: "router" | "sidecar",
): Promise<RouterChannel> {
  return waitForRouter(
    requiredObject("options", options),
    noticeOf(name),
    (options) => RouterChannel.connect(routers, options, `${name}s`),
  );
}
