/** A pipeline for records above a limit of the router. */

export function pipeline(source: string): string {
  return `id: large
enabled: true
stages:
  - { id: in, ${source} }
  - { id: size, function: "export default ({ bytes }) => ({ json: bytes.length })" }
  - { id: out, connector: log }
edges: [in -> size, size -> out]
`;
}
