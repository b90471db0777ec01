/**
 * Draws seasons, and steers them to the pairs of a feature and a step that no earlier season has met.
 *
 * Suppose that "dedupe + rename" is still open. Each line is the best of many drawn ones, and each of its steps is
 * the one that meets the most open pairs. So the next season has a line with `dedupe` that is renamed.
 * The seasons depend only on the seed, and not on what happens in them.
 */
import { Chance } from "../../simulation/chance.ts";
import {
  canRun,
  type Features,
  firstState,
  fits,
  isPossible,
  type LinePlan,
  type LineState,
  lineSteps,
  type PlaceName,
  places,
  type SeasonPlan,
  sinkCounts,
  type SiteStep,
  siteSteps,
  sources,
  stateAfter,
  type Step,
  troubles,
  type Way,
  ways,
} from "./plan.ts";

const candidatesOfLine = 30;
/** Most seeds need four. */
export const seasonsToMeetAll = 9;

export interface SeasonSize {
  readonly lines: number;
  /** The steps of each line before the first step of the site, and after each. */
  readonly stretch: number;
  readonly siteSteps: number;
}

export const fullSeason: SeasonSize = { lines: 12, stretch: 3, siteSteps: 4 };

export const allPairs: ReadonlySet<string> = new Set(
  places.flatMap((place) =>
    allFeatures().filter((it) => canRun(place, it)).flatMap((features) =>
      [...lineSteps, ...siteSteps].filter((step) => fits(step, features))
        .flatMap((step) => pairsOf(place, features, step))
    )
  ),
);

/** The places take turns. When all pairs are met, all are open again. */
export function* drawSeasons(
  seed: number,
  size: SeasonSize = fullSeason,
): Generator<SeasonPlan, never> {
  const chance = new Chance(seed, "strict");
  let open = new Set<string>();
  for (let count = 0;; count++) {
    if (open.size === 0) open = new Set(allPairs);
    const place = places[count % places.length]!;
    const common = chance.shuffled(siteSteps).slice(0, size.siteSteps);
    const lines = Array.from({ length: size.lines }, () => {
      const drawn = Array.from(
        { length: candidatesOfLine },
        () => drawLine(chance, { place, common, open }, size.stretch),
      );
      const line = best(drawn, (it) => pairsOfLine(place, it), open);
      open = open.difference(pairsOfLine(place, line));
      return line;
    });
    yield { place, lines };
  }
}

export function pairsOfLine(place: PlaceName, line: LinePlan): Set<string> {
  const pairs = new Set<string>();
  let state = firstState;
  for (const step of line.steps) {
    for (const pair of pairsIn(state, place, line, step)) pairs.add(pair);
    state = stateAfter(step, state);
  }
  return pairs;
}

interface Draft {
  readonly place: PlaceName;
  readonly common: readonly SiteStep[];
  readonly open: ReadonlySet<string>;
}

function drawLine(chance: Chance, draft: Draft, stretch: number): LinePlan {
  const { place, common } = draft;
  const features = drawFeatures(chance, place);
  const steps: Step[] = [];
  let { open } = draft;
  let state = firstState;
  for (const siteStep of [...common, undefined]) {
    for (let count = 0; count < stretch; count++) {
      const possible = lineSteps
        .filter((it) => fits(it, features) && isPossible(it, state));
      const pairs = (it: Step) => pairsIn(state, place, features, it);
      // A paused line shows little.
      const step = state.isPaused && chance.happens(0.5)
        ? "resume"
        : best(chance.shuffled(possible), pairs, open);
      open = open.difference(pairs(step));
      steps.push(step);
      state = stateAfter(step, state);
    }
    if (siteStep) steps.push(siteStep);
  }
  return { ...features, steps };
}

function drawFeatures(chance: Chance, place: PlaceName): Features {
  const features = {
    source: chance.pick(sources),
    ways: ways.filter(() => chance.happens(0.45)),
    sinks: chance.pick(sinkCounts),
    trouble: chance.pick(troubles),
  };
  return canRun(place, features) ? features : drawFeatures(chance, place);
}

/** The first of the items that meet the most open pairs. */
function best<T>(
  items: readonly T[],
  pairs: (item: T) => ReadonlySet<string>,
  open: ReadonlySet<string>,
): T {
  const gains = items.map((it) => pairs(it).intersection(open).size);
  return items[gains.indexOf(Math.max(...gains))]!;
}

/** A sink whose record is set aside is quick, until the replay that belongs to it. */
function pairsIn(
  state: LineState,
  place: PlaceName,
  features: Features,
  step: Step,
): Set<string> {
  const isTroubled = state.isTroubled || step === "replay";
  const trouble = isTroubled ? features.trouble : "quick";
  return new Set(pairsOf(place, { ...features, trouble }, step));
}

function pairsOf(place: PlaceName, features: Features, step: Step): string[] {
  const { source, ways, sinks, trouble } = features;
  const lack = ways.includes("buffer") ? [] : ["no buffer"];
  return [place, source, ...ways, ...lack, `${sinks} sinks`, trouble]
    .map((feature) => `${feature} + ${step}`);
}

/** A pair needs at most two ways: its own, and the one that its step needs. */
function allFeatures(): Features[] {
  const choices: Way[][] = [
    [],
    ...ways.flatMap((one, at) => ways.slice(at).map((other) => [one, other])),
  ];
  return sources.flatMap((source) =>
    choices.flatMap((ways) =>
      troubles.flatMap((trouble) =>
        sinkCounts.map((sinks) => ({ source, ways, sinks, trouble }))
      )
    )
  );
}
