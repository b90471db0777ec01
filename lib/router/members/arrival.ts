/** Finds the cluster for a router that is no member: it greets the founders until it may found or join. */
import type {
  GreetRequest,
  GreetResponse,
  JoinResponse,
} from "../../../proto/messages/cluster.ts";
import { messageOf } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { arrivalLooksPerElection } from "../limits.ts";
import { arrivalStep } from "./arrival_step.ts";
import { greetAll, type Seat } from "./greeting.ts";

/** Election timeouts for which all founders must be empty before the first one begins a cluster. */
const foundingElections = 3;

export class Arrival {
  readonly #seat: Seat;
  readonly #level: number;
  /**
   * A member of a cluster. It stays known, so the router founds nothing even if that member has gone.
   * It may be no founder, and then only it can lead to the cluster.
   */
  #heardFrom: string | undefined;
  /** Why the router waits. */
  reason = "it has not heard from the founders yet";

  /** `level` is the highest level of commands that the router supports. */
  constructor(seat: Seat, level: number, wasMember: boolean) {
    this.#seat = seat;
    this.#level = level;
    if (wasMember) this.#heardFrom = seat.address;
  }

  /** Answers another router. */
  greet({ member }: GreetRequest): GreetResponse {
    if (member !== "") this.#heardFrom = member;
    const { run, founders } = this.#seat, heardFrom = this.#heardFrom ?? "";
    const noMember = { clusterId: "", nodeId: 0n, leader: "" };
    return { run, founders: [...founders], heardFrom, ...noMember };
  }

  /** Resolves with what the leader has answered, or with undefined if this router founds the cluster. */
  async find(
    signal: AbortSignal,
    onWait: () => void,
  ): Promise<JoinResponse | undefined> {
    const seat = this.#seat, { address, founders, run, port } = seat;
    const lookMs = seat.electionMs / arrivalLooksPerElection;
    for (let runs: string | undefined, equalLooks = 0;;) {
      signal.throwIfAborted();
      const urls = [...founders, this.#heardFrom ?? address];
      const greetings = await greetAll(seat, urls, { member: "" });
      for (const [url, each] of greetings) {
        if (!(each instanceof Error) && each.nodeId > 0n) this.#heardFrom = url;
      }
      const step = arrivalStep(seat, this.#heardFrom, greetings);
      if (step.kind === "found") {
        equalLooks = step.runs === runs ? equalLooks + 1 : 0;
        // Members that are no founders need this time to notice that their leader is gone, and greet.
        if (equalLooks * lookMs >= foundingElections * seat.electionMs) return;
        this.reason = "all founders are new, so it will begin a cluster";
      } else if (step.kind === "wait") this.reason = step.reason;
      else {
        try {
          const request = { address, run, level: this.#level };
          return await port.join(step.leader, request);
        } catch (error) {
          this.reason = `the leader at ${step.leader} has not taken it in: ${
            messageOf(error)
          }`;
        }
      }
      runs = step.kind === "found" ? step.runs : undefined;
      onWait();
      await pause(lookMs, signal, seat.timers);
    }
  }
}
