// Pure
/** Bounds the time and the memory that a YAML file takes. Its size in bytes says little about both. */
import {
  type Alias,
  type Document,
  isAlias,
  isCollection,
  isNode,
  isPair,
  Lexer,
  type Node,
} from "yaml";
import {
  pipelineFileBytesMax,
  yamlAliasesMax,
  yamlDepthMax,
  yamlTokensMax,
} from "../../../clients/limits.ts";

/** What a value costs a reader that follows its aliases. */
interface Extent {
  readonly nodes: number;
  readonly chars: number;
  readonly levels: number;
}

interface Anchor {
  readonly node: Node;
  /** Undefined while the walk is inside the node. */
  extent?: Extent;
}

const nothing: Extent = { nodes: 0, chars: 0, levels: 0 };
const tooDeep = `it has more than ${yamlDepthMax} levels`;
const targets = new WeakMap<Alias, Node>();

/** Runs `parse`, which must parse `text`. Throws an Error with the bound that the text exceeds. */
export function boundedYaml(
  text: string,
  parse: (text: string) => readonly Document.Parsed[],
): readonly Document.Parsed[] {
  requireFewTokens(text);
  const documents = withinStack(() => parse(text));
  const walk = new ExtentWalk();
  const { nodes, chars } = sum(documents.map((each) => walk.document(each)));
  if (nodes > yamlTokensMax) {
    throw new Error(`its aliases expand to more than ${yamlTokensMax} values`);
  }
  if (walk.aliases > 0 && chars > pipelineFileBytesMax) {
    throw new Error(
      `its aliases expand to more than ${pipelineFileBytesMax} characters`,
    );
  }
  return documents;
}

/** The value of a document from `boundedYaml`, whose bounds replace that of the library. */
export function yamlValue(document: Document.Parsed): unknown {
  return document.toJS({ maxAliasCount: -1 });
}

/** The node of an alias in such a document. The library would search the whole document. */
export function aliasTarget(alias: Alias): Node | undefined {
  return targets.get(alias);
}

function requireFewTokens(text: string): void {
  let tokens = 0;
  for (const _ of new Lexer().lex(text)) {
    if (++tokens > yamlTokensMax) {
      throw new Error(
        `it has more than ${yamlTokensMax} YAML tokens: split the file`,
      );
    }
  }
}

/** The parser calls itself for each level. */
function withinStack<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof RangeError ? new Error(tooDeep) : error;
  }
}

class ExtentWalk {
  aliases = 0;
  readonly #anchors = new Map<string, Anchor>();

  document({ contents, errors }: Document.Parsed): Extent {
    if (errors.some(({ code }) => code === "RESOURCE_EXHAUSTION")) {
      throw new Error(tooDeep);
    }
    this.#anchors.clear();
    return this.#extentOf(contents, 0);
  }

  #extentOf(node: unknown, depth: number): Extent {
    if (isPair(node)) {
      const key = this.#extentOf(node.key, depth);
      return sum([key, this.#extentOf(node.value, depth)]);
    }
    if (!isNode(node)) return nothing;
    if (isAlias(node)) return this.#ofAlias(node, depth);
    const anchor: Anchor = { node };
    if (node.anchor) this.#anchors.set(node.anchor, anchor);
    if (isCollection(node)) {
      if (depth >= yamlDepthMax) throw new Error(tooDeep);
      const { nodes, chars, levels } = sum(
        node.items.map((item) => this.#extentOf(item, depth + 1)),
      );
      anchor.extent = { nodes: nodes + 1, chars, levels: levels + 1 };
    } else {
      anchor.extent = { nodes: 1, chars: node.source?.length ?? 0, levels: 0 };
    }
    return anchor.extent;
  }

  #ofAlias(alias: Alias, depth: number): Extent {
    if (++this.aliases > yamlAliasesMax) {
      throw new Error(`it has more than ${yamlAliasesMax} aliases`);
    }
    const anchor = this.#anchors.get(alias.source);
    // The library names an alias without an anchor.
    if (anchor === undefined) return nothing;
    const { node, extent } = anchor;
    if (extent === undefined) {
      throw new Error(`the alias *${alias.source} is inside its own anchor`);
    }
    if (depth + extent.levels > yamlDepthMax) throw new Error(tooDeep);
    targets.set(alias, node);
    return extent;
  }
}

function sum(extents: readonly Extent[]): Extent {
  return extents.reduce((all, each) => ({
    nodes: all.nodes + each.nodes,
    chars: all.chars + each.chars,
    levels: Math.max(all.levels, each.levels),
  }), nothing);
}
