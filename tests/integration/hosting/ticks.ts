/** A pipeline from `generate` to `log`, and the numbers that it logs. */

export function ticks(options: string): string {
  return `id: ticks
enabled: true
stages:
  - { id: clock, connector: { generate: { ${options} } } }
  - { id: out, connector: log }
edges: [clock -> out]
`;
}

export function upTo(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${at + 1}`);
}
