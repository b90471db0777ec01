/** Asks the Sentinels of `url` and `nodes` for the primary, and for the replicas that must have each write. */
import type { Redis } from "ioredis";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import { hostOf } from "../shared/contract/option.ts";
import { isReply, nodeConnection } from "./connection.ts";
import { type RedisOptions, redisPort } from "./definition.ts";
import { addressOf } from "./redirect.ts";

/** Age of a Sentinel's answer. Then the next command asks again, or after the pause if none has answered. */
const redisSentinelAgeMs = 1_000;
const redisSentinelPauseMs = 10_000;

export interface Primary {
  readonly address: string;
  /** The replicas that the Sentinel could promote. */
  readonly replicas: number;
}

export class Sentinels {
  readonly #master: string;
  /** The Sentinel that has answered last comes first. */
  #all: readonly (readonly [address: string, Redialer<Redis>])[];
  #known: Primary | undefined;
  #expiresMs = 0;

  constructor(options: RedisOptions) {
    const { master, username, password } = options.sentinel!;
    const { protocol, host } = new URL(options.url);
    // The login and the database of `url` are those of the primary.
    const own = { ...options, url: `${protocol}//${host}`, username, password };
    this.#master = master;
    this.#all = [hostOf(options.url, redisPort), ...options.nodes ?? []]
      .map((address) => [address, nodeConnection(own, address)]);
  }

  /** While no Sentinel answers, the last answer stays in use. */
  async primary(): Promise<Primary> {
    if (systemClock.monotonicMs() < this.#expiresMs) return this.#known!;
    let ageMs = redisSentinelAgeMs;
    this.#known = await this.#askAny().catch((error) => {
      if (!this.#known) throw error;
      ageMs = redisSentinelPauseMs;
      return this.#known;
    });
    this.#expiresMs = systemClock.monotonicMs() + ageMs;
    return this.#known;
  }

  async close(): Promise<void> {
    await Promise.all(this.#all.map(([, sentinel]) => sentinel.close()));
  }

  async #askAny(): Promise<Primary> {
    let failure: unknown;
    for (const each of this.#all) {
      try {
        const found = await each[1].use((redis) => this.#ask(redis, each[0]));
        this.#all = [...new Set([each, ...this.#all])];
        return found;
      } catch (error) {
        failure ??= error;
      }
    }
    throw failure;
  }

  async #ask(redis: Redis, from: string): Promise<Primary> {
    const ask = (what: string) => redis.call("SENTINEL", what, this.#master);
    const [replicas, [host, port]] = await Promise.all([
      ask("REPLICAS") as Promise<string[][]>,
      ask("GET-MASTER-ADDR-BY-NAME") as Promise<[string, string]>,
    ]).catch((error) => {
      if (!isReply(error)) throw error;
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot find the master ${
          quote(this.#master)
        } at the Sentinel ${from}: ${
          messageOf(error)
        }; check "url" and the name and the login in "sentinel"`,
      );
    });
    const flags = replicas.map((each) => each[each.indexOf("flags") + 1]!);
    return {
      address: addressOf(host, Number(port), from),
      replicas: flags.filter((each) => !/down|disconnected/.test(each)).length,
    };
  }
}
