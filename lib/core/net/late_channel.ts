/**
 * Makes channels for the parts that a router without ports has too. Such a router may never dial, so
 * grpc-js loads with the first channel.
 */
import type { Channel } from "./channel.ts";
import type { lookUp } from "./runtime/name_lookups.ts";

export const connectChannel: typeof Channel.connect = async (...to) =>
  (await import("./channel.ts")).Channel.connect(...to);

export const openChannel: typeof Channel.open = async (...to) =>
  (await import("./channel.ts")).Channel.open(...to);

export const lookUpHost: typeof lookUp = async (...host) => {
  // grpc-js has its resolvers once it is loaded.
  await import("./channel.ts");
  return (await import("./runtime/name_lookups.ts")).lookUp(...host);
};
