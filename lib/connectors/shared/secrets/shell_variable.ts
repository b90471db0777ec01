// Pure: no I/O, no clock, no randomness.
/** Finds a variable that is written as in a shell. A pipeline would take it as text. */

/** The hint for the first `${NAME}` of a text. It continues the name of a stage or a connector. */
export function variableHint(text: string): string | undefined {
  const [, name] = /\$\{([A-Z_][A-Z_\d]*)(?::-[^}]*)?\}/.exec(text) ?? [];
  return name &&
    `takes \${${name}} as text: write \${env:${name}} for the value of the variable`;
}
