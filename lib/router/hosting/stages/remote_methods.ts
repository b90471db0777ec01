/** An object whose methods run in a Worker. Each method has at most one parameter, and returns a promise. */
export function remoteMethods<T>(
  send: (call: { name: keyof T; request: never }) => Promise<unknown>,
): T {
  return new Proxy(
    {},
    {
      // With a method `then`, `await` would take the object for a promise.
      get: (_, name) =>
        name === "then"
          ? undefined
          : (request: never) => send({ name: name as keyof T, request }),
    },
  ) as T;
}
