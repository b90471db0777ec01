/**
 * Runs in both npm packages, and lets them use one instance of a module. They meet on a diagnostics channel,
 * which has a name in the whole process and needs no global variable.
 */
import { channel } from "node:diagnostics_channel";

/** A test runner can give each test its own `Object` and `Uint8Array`, so modules are kept by global object. */
type Realms = WeakMap<object, Map<string, object>>;

function sharedRealms(): Realms {
  const meeting = channel("@conveyor/grpc shared modules");
  const answers: Realms[] = [];
  if (!meeting.hasSubscribers) {
    const realms: Realms = new WeakMap();
    meeting.subscribe((list) => (list as Realms[]).push(realms));
  }
  meeting.publish(answers);
  return answers[0]!;
}

const realms = sharedRealms();
const modules = realms.get(globalThis) ?? new Map<string, object>();
realms.set(globalThis, modules);

/** The exports of the first module that was loaded with this key. */
export function firstCopy(key: string, exports: object): object {
  if (!modules.has(key)) modules.set(key, exports);
  return modules.get(key)!;
}
