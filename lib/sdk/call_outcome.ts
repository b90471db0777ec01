/** Calls a function of a service. A promise for each record would cost more than many functions do. */

/** As `await` in a `try`, but the result is a promise only if `call` returns one. `onError` also gets the errors of `onValue`. */
export function outcomeOfCall<Outcome>(
  call: () => unknown,
  onValue: (value: unknown) => Outcome,
  onError: (error: unknown) => Outcome,
): Outcome | Promise<Outcome> {
  try {
    const returned = call();
    return isThenable(returned)
      ? Promise.resolve(returned).then(onValue).catch(onError)
      : onValue(returned);
  } catch (error) {
    return onError(error);
  }
}

/** A query builder is no Promise, and runs only when its `then` is called. */
function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | null)?.then === "function";
}
