/**
 * Frees the memory of finished calls. Connections of grpc-js 1.14.7 keep their open calls in a
 * `Set`, which keeps deleted entries until the next full collection. `PassingMap` does not.
 */
import { Http2SubchannelConnector } from "@grpc/grpc-js/build/src/transport.js";
import { PassingMap } from "../../../base/passing_map.ts";
import { markPatched } from "./patch_mark.ts";

/** A call of grpc-js. */
interface Call {
  /** A number that is unique in the process. */
  getCallNumber(): number;
}

/** The methods of the `Set` that grpc-js uses. */
interface Calls extends Iterable<Call> {
  readonly size: number;
  add(call: Call): void;
  delete(call: Call): void;
}

/** A connection of grpc-js. */
interface Transport {
  activeCalls: Calls;
}

/** The part of grpc-js that creates connections. */
interface Connector {
  connect(...args: unknown[]): Promise<Transport>;
}

/** Patches all connections that are created from now on. Idempotent. */
export function installActiveCalls(): void {
  const connector = Http2SubchannelConnector.prototype as unknown as Connector;
  if (!markPatched(connector, "active calls")) return;
  const connect = connector.connect;
  connector.connect = async function (this: Connector, ...args) {
    const transport = await connect.apply(this, args);
    transport.activeCalls = new ActiveCalls();
    return transport;
  };
}

class ActiveCalls implements Calls {
  readonly #calls = new PassingMap<number, Call>();

  get size(): number {
    return this.#calls.size;
  }

  add(call: Call): void {
    this.#calls.set(call.getCallNumber(), call);
  }

  delete(call: Call): void {
    this.#calls.delete(call.getCallNumber());
  }

  [Symbol.iterator](): Iterator<Call> {
    return this.#calls.values()[Symbol.iterator]();
  }
}
