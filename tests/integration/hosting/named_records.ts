/** Records whose field `to` names their target, and names that must stay text. */
export const recordsTo = (...values: readonly string[]): string[] =>
  values.map((to, n) => JSON.stringify({ to, n }));
export const odd = ['a"; drop table t_de; --', "other.t", "$1 {{key}}"];
