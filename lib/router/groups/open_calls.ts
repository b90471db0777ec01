/** The calls of this router to members of groups. Records that a sink has not flushed count as a call. */
import type { GroupCall } from "../../../proto/messages/placement.ts";
import { nextTurn } from "../../base/pause.ts";
import type { ServiceInstance, SinkPort } from "../../records/flow/ports.ts";

export class OpenCalls {
  readonly #open: Set<{ groupId: string; call: GroupCall }> = new Set();

  of(groupId: string): GroupCall[] {
    const own = this.#open.values().filter((it) => it.groupId === groupId);
    return [...new Set(own.map(({ call }) => call))];
  }

  /** The same instance, but each of its calls is listed as `call` while it is open. */
  listing(
    instance: ServiceInstance,
    groupId: string,
    call: GroupCall,
  ): ServiceInstance {
    const port: Pick<SinkPort, "call" | "hold"> = instance.port;
    const begin = (): () => void => {
      const entry = { groupId, call };
      this.#open.add(entry);
      // The answer of a sink can make its records pending, and no gap may lie between the two.
      return () => void nextTurn().then(() => this.#open.delete(entry));
    };
    const listed = overlaid(port, {
      call: (request, limits) => {
        const answer = port.call(request, limits), end = begin();
        answer.then(end, end);
        return answer;
      },
      hold: (records) => {
        const release = port.hold?.(records), end = begin();
        return () => {
          release?.();
          end();
        };
      },
    });
    return overlaid(instance, { port: listed });
  }
}

/** A copy would freeze the getters of `base`. */
function overlaid<T extends object>(base: T, own: Partial<T>): T {
  return new Proxy(base, {
    get: (_, key) => Reflect.get(Object.hasOwn(own, key) ? own : base, key),
  });
}
