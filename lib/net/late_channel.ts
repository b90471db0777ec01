/**
 * Makes channels for the parts that a router without ports has too. Such a router may never dial, so
 * grpc-js loads with the first channel.
 */
import type { Channel } from "./channel.ts";

export const connectChannel: typeof Channel.connect = async (...to) =>
  (await import("./channel.ts")).Channel.connect(...to);

export const openChannel: typeof Channel.open = async (...to) =>
  (await import("./channel.ts")).Channel.open(...to);
