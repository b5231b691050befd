import { listNames } from '@simulator/player/captions/phrases.js';
import type { ServerView, WatchView, ZnodeView } from '@simulator/player/views/server-view.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import panelStyles from '../styles.module.css';
import styles from './views.module.css';

/** The servers that are serving, by name. */
export type Replicas = ReadonlyMap<string, ServerView>;

interface Props {
  readonly replicas: Replicas;
  /** The previous step's state, used to highlight changes. */
  readonly previous: Replicas;
}

const WATCH_VERBS: Readonly<Record<WatchView['kind'], string>> = {
  data: 'watches',
  children: 'watches children',
  persistent: 'watches persistently',
  recursive: 'watches the subtree',
};

/** The znodes with their owners and watches. Where the servers differ, it shows what each of them has. */
export default function Tree({ replicas, previous }: Props): ReactNode {
  if (replicas.size === 0)
    return <p className={styles.empty}>No server is serving, so clients cannot read the tree.</p>;
  const views = [...replicas.values()];
  const watches = views.flatMap((view) => view.watches);
  const paths = new Set([...views.flatMap(({ znodes }) => znodes), ...watches].map(({ path }) => path));
  return (
    <ul className={styles.tree} data-tree translate="no">
      {[...new Set(['/', ...paths])].sort(inPreorder).map((path) => {
        const versions = versionsOf(path, replicas);
        const isChanged = previous.size > 0 && JSON.stringify(versions) !== JSON.stringify(versionsOf(path, previous));
        const parent = path.slice(0, path.lastIndexOf('/'));
        const isNested = paths.has(parent);
        const depth = path === '/' ? 0 : isNested ? path.split('/').length - 1 : 1;
        const isEphemeral = versions.some(({ znode }) => znode?.owner);
        return (
          <li key={path} className={clsx(isChanged && panelStyles.changed)} style={{ marginLeft: `${depth * 0.9}em` }}>
            <code className={clsx(styles.znode, isEphemeral && styles.ephemeral)}>
              {path === '/' ? path : path.slice(isNested ? parent.length + 1 : 1)}
            </code>
            {path !== '/' &&
              versions.map(({ znode, servers }) => (
                <span key={servers.join()} className={clsx(versions.length > 1 && styles.differs)}>
                  <Znode znode={znode} />
                  {versions.length > 1 && <b> on {listNames(servers)}</b>}
                </span>
              ))}
            {watches
              .filter((watch) => watch.path === path)
              .map(({ client, kind }) => (
                <span key={client + kind} className={styles.watch}>
                  {client} {WATCH_VERBS[kind]}
                </span>
              ))}
          </li>
        );
      })}
    </ul>
  );
}

function Znode({ znode }: { readonly znode: ZnodeView | null }): ReactNode {
  if (znode === null) return <span className={panelStyles.small}>does not exist</span>;
  const notes = [znode.version > 0 && `version ${znode.version}`, znode.owner && `ephemeral, owned by ${znode.owner}`];
  return (
    <>
      <span className={styles.data}>{znode.data}</span>{' '}
      <span className={panelStyles.small}>{notes.filter(Boolean).join(', ')}</span>
    </>
  );
}

/** Groups the servers by what they hold at a path. */
function versionsOf(path: string, replicas: Replicas): { znode: ZnodeView | null; servers: string[] }[] {
  const versions = new Map<string, { znode: ZnodeView | null; servers: string[] }>();
  for (const [server, { znodes }] of replicas) {
    const znode = znodes.find((other) => other.path === path) ?? null;
    const key = JSON.stringify(znode);
    versions.set(key, { znode, servers: [...(versions.get(key)?.servers ?? []), server].sort() });
  }
  return [...versions.values()];
}

/** A slash must sort before every other character, so that a znode's descendants follow it directly. */
const inPreorder = (a: string, b: string): number => (a.replaceAll('/', '\0') < b.replaceAll('/', '\0') ? -1 : 1);
