/** The structure of the book: parts, chapters and labs, and the source file of each page. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import capstone from '../labs/33-outlook/lab';
import { CAPSTONE, EVENING, labStep, type Step, zabStep } from './src/routes/steps';

/** The absolute project root. Page paths are relative to it and use `/`. */
export const project = join(__dirname, '..');

/** The path of a file relative to the project, with `/` on every system. */
export const projectPath = (file: string): string => relative(project, file).replaceAll('\\', '/');

export interface Part {
  readonly title: string;
  /** The first and last chapter numbers. */
  readonly from: number;
  readonly to: number;
}

export const parts: readonly Part[] = [
  { title: 'Foundations', from: 0, to: 6 },
  { title: 'Server and client', from: 7, to: 13 },
  { title: 'The ensemble', from: 14, to: 20 },
  { title: 'In practice', from: 21, to: 27 },
  { title: 'Theory and storage', from: 28, to: 33 },
];

export interface ChapterPage {
  /** Relative to the project root. */
  readonly file: string;
  readonly url: string;
  /** On its tab. */
  readonly label: string;
}

export interface Chapter {
  /** Two digits. */
  readonly number: string;
  /** `06-network-protocol` */
  readonly folder: string;
  /** The sidebar label. */
  readonly label: string;
  /** The usual Chinese name of its subject. */
  readonly chinese: string;
  /** The numbers of the chapters that its text relies on. */
  readonly prerequisites: readonly string[];
  readonly part: Part;
  readonly lesson: ChapterPage;
  /** Null if the chapter's subject is not in Apache's source. */
  readonly tour: ChapterPage | null;
  readonly deeper: ChapterPage;
  /** Those three, in order. */
  readonly pages: readonly ChapterPage[];
  /** Relative to the project root; null if the chapter has no facts.md. */
  readonly facts: string | null;
}

/** In numeric order. reading-routes.ts has the orders for reading them. */
const titles: readonly (readonly [folder: string, label: string, chinese: string, prerequisites: readonly string[]])[] =
  [
    ['00-introduction', 'Introduction', '分布式协调', []],
    ['01-data-model', 'The data model', '数据模型', ['00']],
    ['02-watch', 'Watches', 'Watcher机制', ['01']],
    ['03-acl', 'Access control', '权限控制', ['01']],
    ['04-serialization', 'Serialization', '序列化', ['01']],
    ['05-jute', 'Jute', 'Jute序列化', ['04']],
    ['06-network-protocol', 'The network protocol', '通信协议', ['02', '04']],
    ['07-standalone-startup', 'Server startup', '单机启动', ['01']],
    ['08-cluster-startup', 'Ensemble startup', '集群启动', ['07']],
    ['09-session-creation', 'Sessions', '会话创建', ['01']],
    ['10-client-cnxn', 'The client connection', '客户端连接', ['02', '09']],
    ['11-session-buckets', 'Session expiry', '分桶策略', ['09']],
    ['12-request-processors', 'Request processors', '请求处理链', ['07']],
    ['13-curator', 'Curator', 'Curator客户端', ['10']],
    ['14-leader-election', 'Quorums and consistency', '一致性保证', ['09']],
    ['15-fast-leader-election', 'Fast leader election', 'Leader选举', ['14']],
    ['16-leader-follower-sync', 'Synchronization', '数据同步', ['29']],
    ['17-leader', 'The leader', '消息广播', ['12', '14']],
    ['18-follower', 'The follower', 'Follower角色', ['16']],
    ['19-observer', 'The observer', 'Observer角色', ['18']],
    ['20-data-files', 'Data files', '数据文件', ['04', '12']],
    ['21-distributed-lock', 'Distributed locks', '分布式锁', ['10', '11']],
    ['22-distributed-id', 'Distributed IDs', '分布式ID', ['10']],
    ['23-load-balancing', 'Load balancing', '负载均衡', ['13']],
    ['24-kafka-and-dubbo', 'Kafka and Dubbo', 'Kafka与Dubbo', ['21', '23']],
    ['25-production-ensemble', 'Running in production', '集群部署', ['16']],
    ['26-monitoring', 'Monitoring', '监控', ['25']],
    ['27-log-purging', 'Purging and backups', '日志清理', ['32']],
    ['28-two-and-three-phase-commit', 'Two-phase commit', '两阶段提交', ['14']],
    ['29-zab', 'Zab', 'ZAB协议', ['15', '17']],
    ['30-zab-and-paxos', 'Zab and Paxos', 'ZAB与Paxos', ['29']],
    ['31-two-phase-commit-in-zookeeper', 'Zab versus 2PC', 'ZAB与两阶段提交', ['17', '28']],
    ['32-storage', 'The storage engine', '数据存储', ['20']],
    ['33-outlook', 'Raft, etcd and KRaft', 'Raft与etcd', ['30']],
  ];

/** The URL path of a chapter's lesson. */
export const chapterUrl = (folder: string): string => `/chapters/${folder}`;

export const chapters: readonly Chapter[] = titles.map(([folder, label, chinese, prerequisites], index) => {
  const facts = `chapters/${folder}/facts.md`;
  const url = chapterUrl(folder);
  const lesson = { file: `chapters/${folder}/index.mdx`, url, label: 'Lesson' };
  const tour = { file: `chapters/${folder}/tour.mdx`, url: `${url}/tour`, label: "Apache's source" };
  const deeper = { file: `chapters/${folder}/deeper.mdx`, url: `${url}/deeper`, label: 'Going deeper' };
  const hasTour = pathExists(tour.file);
  return {
    number: folder.slice(0, 2),
    folder,
    label,
    chinese,
    prerequisites,
    part: parts.find(({ from, to }) => from <= index && index <= to) as Part,
    lesson,
    tour: hasTour ? tour : null,
    deeper,
    pages: hasTour ? [lesson, tour, deeper] : [lesson, deeper],
    facts: pathExists(facts) ? facts : null,
  };
});

/** The folders that the site shows code from, named as in a `#` specifier: the chapters, then the code that no chapter teaches. */
export const codeFolders: readonly string[] = [
  ...chapters.map(({ folder }) => folder),
  'commands',
  'runtime',
  'security',
  'simulator',
];

export interface Lab {
  /** The two-digit number of its chapter. */
  readonly number: string;
  readonly folder: string;
  readonly page: string;
}

/** The labs that have a README, in numeric order. */
export const labs: readonly Lab[] = (pathExists('labs') ? readdirSync(join(project, 'labs')) : [])
  .filter((folder) => /^\d\d-/.test(folder) && pathExists(`labs/${folder}/README.md`))
  .sort()
  .map((folder) => ({ number: folder.slice(0, 2), folder, page: `labs/${folder}/README.md` }));

/** The capstone's steps, from its manifest. Each has a page, whose URL is its path. */
export const zabSteps: readonly (Step & { readonly page: string })[] = (capstone.steps ?? []).map(
  ({ title, page, minutes }, index) => ({
    id: zabStep(index + 1),
    title: `Step ${index + 1}: ${title}`,
    page: `labs/${CAPSTONE}/steps/${page}`,
    href: `/labs/${CAPSTONE}/steps/${basename(page, '.mdx')}`,
    minutes,
    prerequisites: index === 0 ? [EVENING, ...capstone.after.map(labStep)] : [zabStep(index)],
  }),
);

/** "ZooKeeper in one evening", which opens the book, in the order of reading. */
export const evening: readonly string[] = [
  ...['01-timeouts', '02-znodes', '03-sessions', '04-watches', '05-log'],
  ...['06-quorums', '07-election', '08-epochs', '09-clients', '10-locks'],
].map((name) => `site/evening/${name}.mdx`);

/** The page on which a reader chooses a route. */
export const routesPage = 'site/routes.mdx';

/** A list of links. The search treats the text of each as a further heading of its target. */
export const questionsPage = 'site/questions.md';

/** The pages after the last chapter. */
export const appendices: readonly string[] = [
  'site/the-simulator.md',
  'site/debugging-apache-zookeeper.md',
  'site/famous-bugs.mdx',
  'site/fix-apache.md',
  questionsPage,
];

/** The introduction to the labs. */
export const labsPage = 'labs/README.md';

/** The course plan, its questions, and the guide to grading. */
export const teachersPages: readonly string[] = [
  'site/for-teachers.md',
  'site/for-teachers/questions.md',
  'site/for-teachers/grading.md',
];

/** The guide to `npm run bug`. */
export const bugsPage = 'site/find-the-bug.md';

/** The page that shows apache-messages.ts. */
export const messagesPage = 'site/operations/messages.mdx';

/** The operations manual, in the order of its sidebar. */
export const manual: readonly string[] = [
  ...['index', 'configuration', 'ensemble', 'access'],
  ...['limits', 'tree-size', 'sessions', 'storage'],
  ...['monitoring', 'backups', 'membership', 'upgrade'],
  ...['elections', 'slow-servers', 'repair'],
]
  .map((name) => `site/operations/${name}.md`)
  .concat(messagesPage);

/** Guides for users of the server and the client, by URL path. */
export const guides: Readonly<Record<string, string>> = {
  '/use-it-in-your-tests': 'site/use-it-in-your-tests.md',
  '/client': 'site/the-client.md',
  '/shell': 'site/the-shell.md',
  '/tls': 'site/tls.md',
  '/sasl': 'site/sasl.md',
  '/recipes': 'site/recipes.md',
};

/** Tests, and code that no chapter explains to its readers. */
const UNDOCUMENTED = /\.test\.ts$|^chapters\/([^/]+\/example|commands\/shell)\/|^simulator\/(?!world\/)/;

/** The URL path of a source file's API page, or null if it has none. */
export function apiUrl(path: string): string | null {
  const module = /^(?:chapters\/|(?=simulator\/))(.+\/.+)\.ts$/.exec(path)?.[1];
  return module === undefined || UNDOCUMENTED.test(path) ? null : `/api/${module}`;
}

/** The URL path of a page in site/: its path there, unless `guides` gives it another. */
export const sitePageUrl = (page: string): string =>
  Object.keys(guides).find((url) => guides[url] === page) ?? page.replace(/^site|(\/index)?\.mdx?$/g, '');

/** The URL paths of a lab's task and of its editor. */
export const labUrl = (folder: string): string => `/labs/${folder}`;
export const labEditorUrl = (folder: string): string => `${labUrl(folder)}/editor`;

/** Returns the chapter that contains a file, or null. */
export function chapterOf(path: string): Chapter | null {
  const folder = /chapters\/(\d\d-[^/.]+)/.exec(path)?.[1];
  return chapters.find((chapter) => chapter.folder === folder) ?? null;
}

function pathExists(path: string): boolean {
  return existsSync(join(project, path));
}

/** Returns all Markdown pages relative to the project root. */
export function allPages(): string[] {
  return [
    ...evening,
    routesPage,
    ...chapters.flatMap(({ pages }) => pages.map(({ file }) => file)),
    ...chapters.flatMap(({ facts }) => (facts === null ? [] : [facts])),
    labsPage,
    ...teachersPages,
    bugsPage,
    ...appendices,
    ...manual,
    ...[...labs, ...zabSteps].map(({ page }) => page),
    ...Object.values(guides),
  ];
}

/** The id that the docs plugin gives a page. */
export const pageId = (page: string): string => page.replace(/\.mdx?$/, '');
