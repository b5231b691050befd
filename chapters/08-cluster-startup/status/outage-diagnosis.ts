/**
 * Zoowalk only. Tells the operator why a member does not serve, judging by the other servers' notifications. Each cause
 * is logged once per outage, with the file or setting that is responsible. It decides nothing.
 */
import type { Log } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { INITIALIZE_FILE } from '#08-cluster-startup/extensions/missing-data.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { hasHistory } from '#15-fast-leader-election/extensions/empty-voter.js';
import { configVersionOf, type Notification } from '#15-fast-leader-election/notification.js';
import {
  type ElectingPeer,
  type ElectionDiagnosis,
  UNKNOWN_ZXID,
} from '#15-fast-leader-election/peer/electing-peer.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import type { MembershipFiles } from '#25-production-ensemble/configuration-files.js';
import type { Membership } from '#25-production-ensemble/membership.js';

interface Peer extends ElectingPeer {
  readonly configuration: PeerConfiguration;
  readonly membership: Membership;
}

type Notifications = ReadonlyMap<ServerId, Notification>;

/** A healthy ensemble can need a second or third election, if a server fails at the wrong moment. */
const MAX_FRUITLESS_ELECTIONS = 3;
const MAX_REMEMBERED_CAUSES = 32;

export class OutageDiagnosis implements ElectionDiagnosis {
  private readonly log: Log;
  private readonly peer: Peer;
  private readonly files: () => MembershipFiles;
  private reported: readonly string[] = [];
  private electionCount = 0;

  constructor(log: Log, peer: Peer, files: () => MembershipFiles) {
    this.log = log;
    this.peer = peer;
    this.files = files;
  }

  onServing(): void {
    this.reported = [];
    this.electionCount = 0;
  }

  onStalled(heard: Notifications): void {
    const { committed, proposed } = this.peer.membership;
    const causes = [
      ...this.missingVoters(committed, this.files().committed, heard),
      ...(proposed ? this.missingVoters(proposed, `the pending change in ${this.files().proposed}`, heard) : []),
      ...[...heard].flatMap(([id, notification]) => this.unusableVote(id, notification, heard)),
    ];
    if (this.peer.initialVoteZxid() === UNKNOWN_ZXID) causes.push(lacksData(this.peer.id));
    if (this.peer.missingData?.vote === 'restricted') causes.push(...this.awaitedVoters(heard));
    this.report(causes.length > 0 ? causes : ['the voters answer, but do not agree on a leader; see their logs']);
  }

  onElected({ leader }: Vote, heard: Notifications): void {
    if (++this.electionCount > MAX_FRUITLESS_ELECTIONS) this.report([this.failingRole(leader, heard.get(leader))]);
  }

  private failingRole(leader: ServerId, notification: Notification | undefined): string {
    const { configuration, membership } = this.peer;
    const file = this.files().committed;
    if (notification && notification.vote.peerEpoch < this.peer.currentEpoch()) {
      return (
        `${configuration.server.dataDir}/${VERSION_DIR}/currentEpoch is ahead of leader ${leader}, whose quorum may have ` +
        'lost its data. Keep this directory, and see "Recover from the loss of a quorum" in the operations manual'
      );
    }
    const leaderVersion = notification?.config ? configVersionOf(notification.config) : membership.version;
    if (leaderVersion < membership.version) {
      return (
        `${file} has version 0x${hex(membership.version)}, but leader ${leader} has 0x${hex(leaderVersion)}. ` +
        'Give all servers the same dynamicConfigFile and reconfigEnabled'
      );
    }
    const masters = this.peer.role === 'observer' ? ' observerMasterPort,' : '';
    return (
      `server ${leader} is elected, but synchronization keeps failing. ` +
      `Check its log, the quorum port of server.${leader} in ${file},${masters} and initLimit`
    );
  }

  private missingVoters(verifier: QuorumVerifier, file: string, heard: Notifications): string[] {
    const { myId, peer } = this.peer.configuration;
    const present = new Set([myId, ...heard.keys()]);
    if (verifier.containsQuorum(present)) return [];
    const silent = [...verifier.votingMembers.keys()].filter((id) => !present.has(id));
    const oracle = peer.oraclePath === '' ? '' : '. Or let this server continue alone through oraclePath';
    return [
      `${file} (version 0x${hex(verifier.version)}) requires a quorum, but no vote arrives from server ${silent.join(', ')}. ` +
        `Start those servers, and check their logs, election ports, sslQuorum and quorum.auth.*${oracle}`,
    ];
  }

  private awaitedVoters(heard: Notifications): string[] {
    const { id, configuration, membership } = this.peer;
    const awaited = [...membership.committed.votingMembers.keys()].filter((each) => each !== id && !heard.has(each));
    if (awaited.length === 0 || ![...heard.values()].some(({ vote }) => hasHistory(vote))) return [];
    return [
      `this server has no data, so it waits for server ${awaited.join(', ')}, which may have writes that the others lack. ` +
        `If those are lost for good, create the empty file ${configuration.server.dataLogDir}/${INITIALIZE_FILE} and restart this server`,
    ];
  }

  private unusableVote(id: ServerId, { vote, config }: Notification, heard: Notifications): string[] {
    const { configuration, membership } = this.peer;
    if (vote.zxid === UNKNOWN_ZXID) return [lacksData(id)];
    if (config && votersIn(config) !== votersIn(membership.toText())) {
      const reconfig = `reconfigEnabled=${configuration.peer.reconfigEnabled}`;
      return [`server ${id} lists other voters than ${this.files().committed} does (${reconfig}): ${votersIn(config)}`];
    }
    if (vote.state === 'following' && vote.leader !== configuration.myId && !heard.has(vote.leader))
      return [`the leader does not answer on the election port of server.${vote.leader} in ${this.files().committed}`];
    return [];
  }

  private report(causes: readonly string[]): void {
    const news = [...new Set(causes)].filter((cause) => !this.reported.includes(cause));
    for (const cause of news) this.log.warn(`not serving: ${cause}`);
    this.reported = [...this.reported, ...news].slice(-MAX_REMEMBERED_CAUSES);
  }
}

const lacksData = (id: ServerId): string =>
  `server ${id} does not vote: it has no data and db.autocreate=false, or it lacks the end of its log. Start the other ` +
  `servers, or to let it vote as it is, create an empty file named ${INITIALIZE_FILE} in its dataLogDir and restart it`;

/** The addresses may differ between servers, for example behind proxies. */
function votersIn(config: string): string {
  const voterLines = config.split('\n').filter((line) => line.includes(':participant'));
  return voterLines
    .map((line) => line.split('=')[0])
    .sort()
    .join(', ');
}
