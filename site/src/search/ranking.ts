/**
 * Ranks the site's sections for a query. No word is required. A section's score is the sum of:
 *
 * - BM25F over its text, its heading and its page's title: rare words count most, and repetition soon stops counting.
 * - Its best passage, which has many of the query's words close together, preferably in the same order.
 * - Its heading or an alias, if the query contains most of that. This is how a pasted log line finds its message.
 *
 * test/search-queries.txt has the queries by which to judge a change.
 */
import type { IndexedPage, Section } from './index-format';
import { type Concept, MAX_QUERY_LENGTH, QueryParser } from './query';
import { stem, type Word, wordsOf } from './words';

export interface Result {
  readonly page: IndexedPage;
  readonly section: Section;
  /** The heading or a question that the section answers, if that shows the match better than the text does. */
  readonly caption: string | undefined;
  /** The words that match, in the caption or else in the text's best passage. */
  readonly words: readonly Word[];
}

/** BM25's k1 and b, and the number of words in a typical section. */
const SATURATION = 2;
const LENGTH_NORMALIZATION = 0.7;
const TYPICAL_LENGTH = 100;
/** Added to each term's number of sections, so that a word that the book happens to use once does not decide alone. */
const SMOOTHING = 20;
/** How many occurrences in the text a word is worth in a heading or an alias, and in the page's title or terms of the glossary. */
const NAME_OCCURRENCES = 3;
const TITLE_OCCURRENCES = 1.5;
const HEADING_WEIGHT = 0.7;
const ALIAS_WEIGHT = 0.5;
/** What each word of a heading or an alias adds if the query quotes all of it. */
const QUOTED_WORD_SCORE = 2;
const MIN_QUOTED_WORDS = 3;
const PASSAGE_WEIGHT = 0.4;
const PHRASE_WEIGHT = 0.3;
const PASSAGE_WORDS = 12;
/** The number of sections in which to look for a passage. */
const MAX_CANDIDATES = 100;
/** Each further result from a page counts this much less, so that one page does not fill the list. */
const REPEAT_FACTOR = 0.9;

/** The first match for a section's URL scales its score. What explains ZooKeeper comes before what only mentions it. */
const URL_WEIGHTS: readonly (readonly [RegExp, number])[] = [
  [/^(api|labs|for-teachers|find-the-bug|routes)\/|\/facts\//, 0.6],
  [/#(lab-\d|review-questions|test-yourself|further-reading|code-in-this-chapter)/, 0.6],
  [/#(a-tour-of|how-zoowalk|summary)/, 0.75],
  [/^chapters.*#.|^one-evening/, 1],
];
const OTHER_URL_WEIGHT = 0.9;
/** Added to that weight if the query, with or without its weak words, is one of the section's names. */
const DEFINITION_WEIGHT = 0.4;

interface Entry {
  readonly page: IndexedPage;
  readonly section: Section;
  readonly weight: number;
  /** The number of words in the text. */
  readonly length: number;
  /** The heading, its part before a colon, and the aliases. */
  readonly names: readonly Name[];
}

/** A heading or an alias. */
interface Name {
  /** See `plain`. */
  readonly text: string;
  readonly terms: readonly string[];
  readonly weight: number;
  /** A question has many wordings, so a query can share only a part of it and still mean it. */
  readonly isQuestion: boolean;
  /** What a result can show for it. Other aliases are found in the text. */
  readonly caption: string | undefined;
}

/** A term's occurrences in one section. */
interface Posting {
  /** The indexes of the words of the text. */
  readonly positions: number[];
  /** What its occurrences outside the text are worth. */
  bonus: number;
}

/** A concept's occurrences in one section. */
interface Match {
  /** The concept's position in the query. */
  readonly order: number;
  /** What the concept is worth. */
  readonly value: number;
  readonly postings: (Posting & { readonly similarity: number })[];
}

export class SearchIndex {
  readonly parser: QueryParser;
  private sectionCount = 0;
  private readonly postings = new Map<string, Map<Entry, Posting>>();
  /** For each term of the glossary, by its joined stems. */
  private readonly explainingPages = new Map<string, IndexedPage>();
  /** By word. Stemming is slow, and most words repeat. */
  private readonly stems = new Map<string, string>();

  constructor(pages: readonly IndexedPage[]) {
    for (const page of pages) {
      const explained = (page.terms ?? []).map((term) => this.termsOf(term));
      for (const terms of explained) this.explainingPages.set(terms.join(), page);
      const topic = new Set([...this.termsOf(page.title), ...explained.flat()]);
      for (const section of page.sections) this.add(page, section, topic);
    }
    this.parser = new QueryParser(this.stems, pages);
  }

  search(input: string, limit: number): Result[] {
    const concepts = this.parser.parse(input);
    const plainInput = plain(input.slice(0, MAX_QUERY_LENGTH));
    const subjects = [concepts, concepts.filter(({ weight }) => weight === 1)].map(subjectOf).filter(Boolean);
    const asked = new Map<string, number>();
    for (const { terms, weight } of concepts)
      for (const [term, similarity] of terms) asked.set(term, Math.max(similarity * weight, asked.get(term) ?? 0));

    const scored = [...this.matchesOf(concepts)]
      .map(([entry, matches]) => {
        const names = entry.names
          .map((name) => ({ caption: name.caption, score: this.nameScore(name, asked, plainInput) }))
          .sort((a, b) => b.score - a.score);
        const isDefinition = entry.names.some(({ terms }) => subjects.includes(terms.join()));
        const weight = entry.weight + (isDefinition ? DEFINITION_WEIGHT : 0);
        const score = weight * (this.bm25(entry, matches) + (names[0]?.score ?? 0));
        return { entry, matches, shown: names.find(({ caption }) => caption !== undefined), weight, score };
      })
      .sort((a, b) => b.score - a.score)
      .slice(0, MAX_CANDIDATES)
      .map(({ entry, matches, shown, weight, score }) => {
        const passage = bestPassage(matches);
        const passageScore = PASSAGE_WEIGHT * passage.score;
        const caption = shown !== undefined && shown.score >= passageScore ? shown.caption : undefined;
        return { entry, passage, caption, score: score + weight * passageScore };
      });
    const factors = new Map<IndexedPage, number>();
    for (const result of scored.sort((a, b) => b.score - a.score)) {
      const factor = factors.get(result.entry.page) ?? 1;
      result.score *= factor;
      factors.set(result.entry.page, factor * REPEAT_FACTOR);
    }
    // For a term of the glossary, the chapter that explains it comes first.
    const explanation = scored.find(({ entry }) =>
      subjects.some((each) => this.explainingPages.get(each) === entry.page),
    );
    if (explanation !== undefined) explanation.score = Number.POSITIVE_INFINITY;
    return scored
      .sort((a, b) => b.score - a.score)
      .slice(0, limit)
      .map(({ entry: { page, section }, passage, caption }) => {
        const words = caption
          ? wordsOf(caption).filter(({ text }) => asked.has(stem(text)))
          : wordsOf(section[2]).filter((_, position) => passage.positions.includes(position));
        return { page, section, caption, words };
      });
  }

  private add(page: IndexedPage, section: Section, topic: ReadonlySet<string>): void {
    const [heading, anchor, text, aliases = []] = section;
    const terms = this.termsOf(text);
    const subject = heading.replace(/: .*/, '');
    const names = [
      this.nameOf(heading, HEADING_WEIGHT, heading),
      ...(subject === heading ? [] : [this.nameOf(subject, ALIAS_WEIGHT, heading)]),
      ...aliases.map((alias) => this.nameOf(alias, ALIAS_WEIGHT)),
    ];
    const weight = URL_WEIGHTS.find(([pattern]) => pattern.test(`${page.path}#${anchor}`))?.[1] ?? OTHER_URL_WEIGHT;
    const entry = { page, section, weight, length: terms.length, names };
    this.sectionCount++;
    for (const [position, term] of terms.entries()) this.postingOf(term, entry).positions.push(position);
    for (const term of new Set(names.flatMap((name) => name.terms)))
      this.postingOf(term, entry).bonus += NAME_OCCURRENCES;
    for (const term of topic) this.postingOf(term, entry).bonus += TITLE_OCCURRENCES;
  }

  /** A question counts as much as a heading, and is its own caption unless it has another. */
  private nameOf(name: string, weight: number, caption?: string): Name {
    const text = plain(name);
    const terms = [...new Set(this.termsOf(name))];
    return name.endsWith('?')
      ? { text, terms, weight: HEADING_WEIGHT, isQuestion: true, caption: caption ?? name }
      : { text, terms, weight, isQuestion: false, caption };
  }

  private termsOf(text: string): string[] {
    return wordsOf(text).map(({ text: word }) => getOrAdd(this.stems, word, () => stem(word)));
  }

  private postingOf(term: string, entry: Entry): Posting {
    const postings = getOrAdd(this.postings, term, () => new Map<Entry, Posting>());
    return getOrAdd(postings, entry, () => ({ positions: [], bonus: 0 }));
  }

  private matchesOf(concepts: readonly Concept[]): Map<Entry, Match[]> {
    const matches = new Map<Entry, Match[]>();
    for (const [order, { weight, terms }] of concepts.entries()) {
      const found = new Map<Entry, Match['postings']>();
      for (const [term, similarity] of terms)
        for (const [entry, { positions, bonus }] of this.postings.get(term) ?? [])
          getOrAdd(found, entry, () => []).push({ positions, bonus, similarity });
      // Counted together with its synonyms, a word is not taken for rare only because the book prefers another.
      const value = weight * this.rarity(found.size);
      for (const [entry, postings] of found) getOrAdd(matches, entry, () => []).push({ order, value, postings });
    }
    return matches;
  }

  /** The inverse document frequency. */
  private rarity(matchCount: number): number {
    return Math.log(1 + this.sectionCount / (matchCount + SMOOTHING));
  }

  private bm25({ length }: Entry, matches: readonly Match[]): number {
    const dilution = 1 - LENGTH_NORMALIZATION + (LENGTH_NORMALIZATION * length) / TYPICAL_LENGTH;
    return sumOf(matches, ({ value, postings }) => {
      const count = sumOf(
        postings,
        ({ positions, bonus, similarity }) => similarity * (positions.length / dilution + bonus),
      );
      return (value * count) / (count + SATURATION);
    });
  }

  private nameScore(name: Name, asked: ReadonlyMap<string, number>, plainInput: string): number {
    const { text, terms, weight, isQuestion } = name;
    const found = terms.filter((term) => asked.has(term));
    if (found.length === 0) return 0;
    const rarityOf = (term: string): number => this.rarity(this.postings.get(term)?.size ?? 0);
    const share = sumOf(found, rarityOf) / sumOf(terms, rarityOf);
    const score = (isQuestion ? share : share ** 2) * sumOf(found, (term) => (asked.get(term) ?? 0) * rarityOf(term));
    // In a message, … stands for a value.
    const isQuoted = text.split('…').every((piece) => plainInput.includes(piece.trim()));
    const quotedWords = isQuoted ? (text.match(/\w+/g) ?? []).length : 0;
    return weight * (quotedWords >= MIN_QUOTED_WORDS ? score + QUOTED_WORD_SCORE * quotedWords : score);
  }
}

/** Joins the concepts' own terms, as those of a name are joined. */
const subjectOf = (concepts: readonly Concept[]): string =>
  [...new Set(concepts.map(({ terms }) => [...terms.keys()][0]))].join();

/** In lower case, and without punctuation. */
const plain = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^\w…]+/g, ' ')
    .trim();

function bestPassage(matches: readonly Match[]): { readonly score: number; readonly positions: readonly number[] } {
  const hits = matches
    .flatMap(({ order, value, postings }) =>
      postings.flatMap(({ positions, similarity }) =>
        positions.map((position) => ({ position, order, value: value * similarity })),
      ),
    )
    .sort((a, b) => a.position - b.position);
  let best = { score: 0, positions: [] as number[] };
  for (const [first, { position: start }] of hits.entries()) {
    const passage = hits.slice(first, first + PASSAGE_WORDS).filter(({ position }) => position < start + PASSAGE_WORDS);
    const values = new Map<number, number>();
    for (const [index, { position, order, value }] of passage.entries()) {
      const previous = passage[index - 1];
      const isPhrase = previous?.order === order - 1 && previous.position === position - 1;
      const phraseValue = isPhrase ? PHRASE_WEIGHT * (value + previous.value) : 0;
      values.set(order, Math.max(value + phraseValue, values.get(order) ?? 0));
    }
    const score = sumOf([...values.values()], (value) => value);
    if (score > best.score) best = { score, positions: passage.map(({ position }) => position) };
  }
  return best;
}

const sumOf = <Item>(items: readonly Item[], numberOf: (item: Item) => number): number =>
  items.reduce((sum, item) => sum + numberOf(item), 0);

function getOrAdd<Key, Value>(map: Map<Key, Value>, key: Key, create: () => NoInfer<Value>): Value {
  const value = map.get(key) ?? create();
  map.set(key, value);
  return value;
}
