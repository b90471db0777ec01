/** The calls of this router to members of groups. */
import type { GroupCall } from "../../../proto/messages/placement.ts";
import type { ServiceInstance } from "../../core/flow/ports.ts";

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
    const { port } = instance;
    const listed = overlaid(port, {
      call: (request, limits) => {
        const answer = port.call(request, limits);
        const entry = { groupId, call };
        const end = () => this.#open.delete(entry);
        this.#open.add(entry);
        answer.then(end, end);
        return answer;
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
