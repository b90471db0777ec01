/** What routers say to each other to found and join a cluster, and the port that carries it. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  GreetRequest,
  GreetResponse,
  JoinRequest,
  JoinResponse,
} from "../../../proto/messages/cluster.ts";
import { asConveyorError, type ConveyorError } from "../../base/errors.ts";
import type { Timers } from "../../base/scheduler.ts";

/** Calls the routers at Raft addresses. Each call has a time limit. */
export interface FoundingPort {
  greet(url: string, request: GreetRequest): Promise<GreetResponse>;
  join(url: string, request: MessageInit<JoinRequest>): Promise<JoinResponse>;
}

/** One start of a router that has founders. */
export interface Seat {
  /** The URL at which other routers reach it. */
  readonly address: string;
  /** The URLs of the founders, in the order of the option. */
  readonly founders: readonly string[];
  /** A random id, which changes with each start. */
  readonly run: string;
  /** The election timeout. All waits are multiples of it. */
  readonly electionMs: number;
  readonly port: FoundingPort;
  readonly timers: Timers;
}

/** What the router at each URL has answered, or why it has not. */
export type Greetings = ReadonlyMap<string, GreetResponse | ConveyorError>;

/** Greets all `urls` but the router's own at the same time. */
export async function greetAll(
  { address, port }: Seat,
  urls: Iterable<string>,
  request: GreetRequest,
): Promise<Greetings> {
  const others = [...new Set(urls)].filter((url) => url !== address);
  return new Map(
    await Promise.all(
      others.map(async (url) =>
        [url, await port.greet(url, request).catch(asConveyorError)] as const
      ),
    ),
  );
}
