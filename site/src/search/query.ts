/**
 * Turns what a reader typed or pasted into weighted concepts.
 *
 * Invariant: however long the input is, a search looks up at most MAX_CONCEPTS × MAX_TERMS terms.
 */
import lunr from 'lunr';
import { glossary } from '../../glossary';
import type { IndexedPage } from './index-format';
import { chineseWords, synonyms } from './synonyms';
import { stem, wordsOf } from './words';

/** One word of the query. */
export interface Concept {
  /** How much it says about what the reader wants, up to 1. */
  readonly weight: number;
  /** The terms that stand for it, each with how well it does, up to 1. */
  readonly terms: ReadonlyMap<string, number>;
}

export const MAX_QUERY_LENGTH: number = 20_000;
export const MAX_CONCEPTS: number = 80;
export const MAX_TERMS: number = 12;

/** The weight of a word that is probably incidental. */
const WEAK = 0.3;
/** How well a synonym, a completion or a correction stands for a word. */
const SIMILAR = 0.8;

/** The parts of a log line that differ between installations, or that say nothing about the problem. */
const NOISE = [
  /\bat \w{1,30}\.[\w$.<>/]{1,200} ?\([^()]{0,100}\)( ~?\[[^\]]{0,200}\])?/g, // a stack frame
  /\b([a-z]\w{0,30}\.){2,10}(?=[A-Z])/g, // a Java package
  /\b0x[\da-f]+|\b\d{1,5}([-:.,/T]\d+){2,}/gi, // an ID, a timestamp or an address
  /\b(TRACE|DEBUG|INFO|WARN|WARNING|ERROR|FATAL|KeeperException)\b/g,
];
/** A log line's thread and logger, in brackets, or a path. They hint at the subject. */
const CONTEXT = /(\[(?:[^[\]]|\[[^[\]]*\])*\]|\B\/[\w./-]+)/;
/** A prefix only modifies the next word: "multi-node" is not about `multi`. */
const PREFIX = /^(multi|non|re|pre)-/i;
/** A verb and its particle, such as "times out" or "fail over". */
const PHRASAL_VERB = /\b([a-z]{1,40}) (out|up|down|over|back)\b/gi;
/** In "keeps failing", unlike in "keeps everything", the verb only says that something happens repeatedly. */
const REPETITION = /\b(keeps?|kept)( on)?(?= [a-z]{2,40}(?<!th)ing\b)/gi;
/** Only a word of this form is completed or corrected. */
const PLAIN_WORD = /^[a-z]{1,40}$/;
const MIN_TYPO_LENGTH = 5;
/** In a query as short as "Lab 05", a number is part of a name. In a longer one, it is probably a value. */
const MAX_NAME_LENGTH = 12;

const FILLERS: ReadonlySet<string> = new Set(
  `zookeeper zk apache actually always really exactly still even please explain mean happen need want way best good
  right possible use work make give put take try know think handle ensure implement question issue problem example
  understand hello help guess wonder curious newbie point key describe discuss anyone someone thanks
  keepererrorcode`
    .split(/\s+/)
    .map(stem),
);

const SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map(
  synonyms.flatMap((line) => {
    const [words = [], targets = []] = line.split(': ').map((side) => side.split(' ').map(stem));
    return words.map((word) => [word, targets] as const);
  }),
);

export class QueryParser {
  private readonly words: ReadonlySet<string>;
  private readonly terms: ReadonlySet<string>;
  private readonly spellings: lunr.TokenSet;
  private readonly translations: ReadonlyMap<string, string>;
  private readonly chineseName: RegExp;

  /** @param stems the term for each word of the pages */
  constructor(stems: ReadonlyMap<string, string>, pages: readonly IndexedPage[]) {
    this.words = new Set(stems.keys());
    this.terms = new Set(stems.values());
    this.spellings = lunr.TokenSet.fromArray([...this.words].sort());
    const names = [
      ...pages.map(({ title, chinese }) => [title, chinese ?? ''] as const),
      ...glossary.map(({ term, chinese }) => [term, chinese.join(' ')] as const),
      ...Object.entries(chineseWords),
    ];
    this.translations = new Map(
      names.flatMap(([english, chinese]) => (chinese.match(/\S+/g) ?? []).map((name) => [name.toLowerCase(), english])),
    );
    // Chinese has no spaces, so the longest name at each position wins.
    this.chineseName = new RegExp([...this.translations.keys()].sort((a, b) => b.length - a.length).join('|'), 'gi');
  }

  /** Returns the concepts in the order of the input. */
  parse(input: string): Concept[] {
    const english = this.inEnglish(input.slice(0, MAX_QUERY_LENGTH));
    const message = NOISE.reduce((rest, noise) => rest.replace(noise, ' '), english);
    const text = this.withNouns(/\w/.test(message) ? message : english).replace(REPETITION, 'repeatedly');
    const weights = new Map<string, number>();
    for (const [index, piece] of text.split(CONTEXT).entries()) {
      let isKnownName = false;
      for (const { text: word, start, isPart } of wordsOf(piece)) {
        if (weights.size === MAX_CONCEPTS) break;
        if (!isPart) isKnownName = this.terms.has(stem(word));
        const isValue = /^\d+$/.test(word) && text.length > MAX_NAME_LENGTH;
        const isModifier = FILLERS.has(stem(word)) || PREFIX.test(piece.slice(start));
        const isWeak = index % 2 === 1 || (isPart && isKnownName) || isModifier || isValue;
        weights.set(word, Math.max(isWeak ? WEAK : 1, weights.get(word) ?? 0));
      }
    }
    const lastWord = wordsOf(text.slice(text.lastIndexOf(' ') + 1)).findLast(({ isPart }) => !isPart)?.text;
    return [...weights].map(([word, weight]) => ({ weight, terms: this.termsOf(word, word === lastWord) }));
  }

  private inEnglish(input: string): string {
    return input
      .replace(/ (?=\p{Script=Han})|(\p{Script=Han}) /gu, '$1')
      .replace(this.chineseName, (name) => ` ${this.translations.get(name.toLowerCase())} `);
  }

  /** Adds "timeout" after "times out", and likewise any other such noun that the pages have. */
  private withNouns(text: string): string {
    return text.replace(PHRASAL_VERB, (phrase, verb: string, particle: string) => {
      const noun = stem(verb.toLowerCase()) + particle.toLowerCase();
      return this.words.has(noun) ? `${phrase} ${noun}` : phrase;
    });
  }

  /** @param isLast whether the reader may still be typing the word */
  private termsOf(word: string, isLast: boolean): Map<string, number> {
    const term = stem(word);
    const similar = SYNONYMS.get(term) ?? (this.words.has(word) ? [] : this.guesses(word, isLast).map(stem));
    const terms = [...new Set([term, ...similar])].filter((each) => this.terms.has(each)).slice(0, MAX_TERMS);
    return new Map(terms.map((each) => [each, each === term ? 1 : SIMILAR]));
  }

  /** Returns the completions of an unknown word, shortest first, or else the words that differ from it by one typo. */
  private guesses(word: string, isLast: boolean): string[] {
    if (!PLAIN_WORD.test(word)) return [];
    const completions = isLast ? this.spellings.intersect(lunr.TokenSet.fromString(`${word}*`)).toArray() : [];
    const mayBeTypo = word.length >= MIN_TYPO_LENGTH && !this.terms.has(stem(word));
    if (completions.length > 0 || !mayBeTypo) return completions.sort((a, b) => a.length - b.length);
    const corrections = this.spellings.intersect(lunr.TokenSet.fromFuzzyString(word, 1)).toArray();
    return corrections.filter((correction) => correction[0] === word[0]);
  }
}
