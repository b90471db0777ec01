// Pure: no I/O, no clock, no randomness.
/** Reads and changes the claim that a target of a `MirrorStore` has. */
import type { TableName } from "../../contract/contract.ts";
import type { Claim } from "./store.ts";

export function isClaimOf(
  claim: Claim | undefined,
  mirror: string,
  { schema, name }: TableName,
): claim is Claim {
  return claim?.mirror === mirror && claim.source[0] === schema &&
    claim.source[1] === name;
}

/** The claim after a column has got another name. */
export function withRename(claim: Claim, from: string, to: string): Claim {
  const renamed = (name: string): string => name === from ? to : name;
  return {
    ...claim,
    key: claim.key?.map(([name, ...type]) => [renamed(name), ...type]),
    retyped: claim.retyped?.map(renamed),
    chosen: claim.chosen?.map(([name, type]) => [renamed(name), type]),
    asides: claim.asides?.map(({ target, columns }) => ({
      target,
      columns: columns.filter(([now]) => now !== to)
        .map(([now, there]) => [renamed(now), there]),
    })),
  };
}
