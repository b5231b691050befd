/** The cases of `npm run bug`, from easy to hard. Append new ones: progress is stored by case number. */
import type { BugCase } from './bug-case.js';

export const CASES: readonly BugCase[] = [
  {
    lab: '11',
    answer: 'touch-only-later',
    title: 'A dead worker keeps its lock',
    ticket:
      'Worker w1 briefly lost its connection and reconnected with a shorter session timeout: 3 seconds instead of 20. ' +
      'Then its machine lost power. The workers waiting for its lock had to wait 20 seconds, not 3.',
    violated: ['An element expires up to one interval late, never early.'],
    hints: [
      'When did the server last receive a packet from the client, and what was the negotiated timeout at that point? When should the session have expired?',
      'The file tracks an expiry time for each session. Find the code that updates it when a packet arrives.',
      'The new expiry time can be earlier than the old one.',
    ],
    explanation:
      'Apache ZooKeeper behaved this way up to version 3.4: it ignored any expiry time that was not later than the current one. ' +
      'That is correct as long as no client changes its timeout, which is why the bug went unnoticed for years.',
  },
  {
    lab: '14',
    answer: 'half-is-enough',
    title: 'Two leaders',
    ticket:
      'We run four servers, two in each of two rooms. On Sunday the link between the rooms was down for a minute, and we were proud that both rooms kept working. ' +
      'On Monday, half of the payouts from that minute were gone.',
    violated: ['Any two quorums intersect, so there are never two leaders.'],
    hints: [
      'Which servers are leaders at the end of the run, and which servers elected each of them?',
      'The file decides whether a set of servers is a quorum. How many out of four does it require?',
      'Any two quorums must have a server in common. Two halves do not.',
    ],
    explanation:
      'One wrong character causes split brain. It takes an even number of servers and a partition exactly down the middle, so tests with three servers never ' +
      'catch it. This is also why ensembles have three, five or seven servers: four tolerate only one failure, the same as three.',
  },
  {
    lab: '02',
    answer: 'begins-alike',
    title: "Events for another team's nodes",
    ticket:
      'Our dashboard watches /payout and everything below it. Occasionally it shows a change to /payout-archive. ' +
      'That node belongs to another team, and we have never watched it.',
    violated: ['A change triggers exactly the watches that match it.'],
    holding: [
      'The two tables are consistent, and a removed watch leaves no entry behind.',
      'A client receives events in the order of the changes, with none lost or duplicated.',
    ],
    hints: [
      'Which paths is the client watching? Which path was the unexpected event for?',
      'The client has a recursive watch. Where does the file decide whether one node is a descendant of another?',
      'A path is a sequence of names, not of characters.',
    ],
    explanation:
      'A prefix test on paths must stop at a slash. The same mistake makes a web server serve /private-old to anyone who may read ' +
      '/private, and makes a script that cleans up /tmp/job-1 delete /tmp/job-10 too.',
  },
  {
    lab: '21',
    answer: 'creates-again',
    title: 'A free lock that no worker gets',
    ticket:
      'No worker holds the lock on /payout, yet none acquires it. Three workers are queued, and the first, w2, reports that it is waiting. ' +
      'Restarting w2 unblocks everything. It happens on days when the network is unreliable.',
    violated: ['At most one contender holds the lock at a time, and none waits forever.'],
    hints: [
      'Compare the nodes that w2 created with the replies it received. Which reply was lost?',
      'When a reply is lost, the server may still have executed the request. What does the file do next?',
      'Before retrying a create, the client must check whether the first attempt succeeded, so it must be able to recognize its node by name.',
    ],
    explanation:
      'The second node waits behind an orphaned first node, and the live session keeps both. The fix is to put a unique ID in the name, so that ' +
      'the owner can find its node again. Curator calls this protection, and kazoo does the same. Every retried sequential create has this risk.',
  },
  {
    lab: '03',
    answer: 'hidden-for-good',
    title: 'Reading an ACL locks the owner out',
    ticket:
      'Since noon, w3 cannot write to its own node. The permissions were not changed: we checked, and they look the same as always. ' +
      'The same thing happened to another node right after we checked it.',
    violated: [],
    ownInvariant: "A node's ACL changes only when a client sets it.",
    holding: ["A single entry of the node's own ACL must both grant the permission and match the client."],
    hints: [
      'Take the node that the failure names. Which requests touched it since it last behaved correctly? One of them was only a read.',
      'A client without ADMIN permission sees the ACL with its password hashes masked. Which list gets masked?',
      'The hashes must be masked in a copy of the list.',
    ],
    explanation:
      'This is an aliasing bug that turns a read into a write: the server, the cache and the reply all refer to the same list. Such bugs are found late, because ' +
      'inspecting the state is what corrupts it.',
  },
  {
    lab: '27',
    answer: 'the-newest-first',
    title: 'A crash during a purge',
    ticket:
      'We purge old files every night. Last night the machine crashed in the middle of the purge. We restored a snapshot that was still ' +
      'on disk, and the server started without errors, but two hours of data are missing.',
    violated: [
      'At all times, every snapshot in the directory is followed by all later logs.',
      'Recovery finds every acknowledged write.',
    ],
    hints: [
      'A snapshot is only usable together with all the logs that follow it. Which files remain at the end of the run, and which one is missing?',
      'Every deleted file was eligible for deletion. What is left if only some of them have been deleted?',
      'In what order must obsolete files be deleted, so that every remaining snapshot still has all the logs after it?',
    ],
    explanation:
      'The right files are deleted, so a purge that completes looks correct. Only the order is wrong, and only a crash exposes ' +
      'it. When files depend on each other, first delete those that nothing else depends on.',
  },
  {
    lab: '22',
    answer: 'the-clock-is-enough',
    title: 'Two payouts with the same ID',
    ticket:
      'Workers generate each payout ID from their clock and their worker ID. Today two payouts got the same ID. ' +
      'They came from different workers, one of which had just started. We are told that its clock was wrong.',
    violated: [
      'The IDs between the old and the new high-water mark belong only to the client that advanced it.',
      'No ID is allocated twice, regardless of clock jumps and worker failures.',
    ],
    hints: [
      'Two workers held the same worker ID, one after the other. How does the second learn which timestamps the first has used?',
      'The node stores the timestamp up to which IDs are reserved. Compare the value read from it with the value written back.',
      'A new reservation must start after both the clock and the value in the node.',
    ],
    explanation:
      'Clocks jump backward: after a leap second, after an NTP correction, or on a machine with a dead battery. IDs based on the clock alone are ' +
      'only almost always unique, so the last timestamp used must be persisted where the next owner will find it.',
  },
  {
    lab: '06',
    answer: 'chunk-is-ours',
    title: 'A frame length that was never sent',
    ticket:
      'Under load, connections drop on both the client and the server side. The logs say: "Unreasonable length of a frame: -606348325 bytes". ' +
      'It is always the same number. We captured the traffic, and no packet contains it.',
    violated: [
      'Every frame is delivered exactly once and in order, wherever the network splits the stream.',
      'Unread bytes are preserved, even after the memory of their chunk is reused.',
    ],
    hints: [
      'Write -606348325 as four bytes. It looks like neither a length nor a string.',
      "The network reuses a chunk's memory as soon as it has delivered the chunk. The simulator fills it with 0xdb right away to expose this.",
      'What happens to a partial frame at the end of a chunk? Where is it stored until the rest arrives?',
    ],
    explanation:
      'Under light load every frame arrives in one piece, and nothing is buffered. A view into a buffer looks just like a copy until the buffer is ' +
      'reused. The simulated network overwrites every chunk on purpose, because a real one does so only occasionally.',
  },
  {
    lab: '10',
    answer: 'they-are-being-set',
    title: 'A worker with stale settings',
    ticket:
      'w1 watches the settings in /payout, but it has not seen any update since last night. It is connected, it can read and write, and it logs ' +
      'no errors. Its network was unstable for a second or two. Other workers that lost their connection once are fine.',
    violated: ['A change made between two connections still fires its watch.'],
    hints: [
      'How many times does w1 connect? Compare what it sends right after each handshake.',
      'After reconnecting, the client re-registers its watches. What does the file do if the connection drops again before that request gets a reply?',
      'A SetWatches request that was sent on a lost connection must be sent again.',
    ],
    explanation:
      'Reconnection is usually tested by dropping the connection once. Few tests drop it again a few milliseconds later, while the first ' +
      'recovery is still in flight. An "in progress" flag must be cleared when the operation fails, too.',
  },
  {
    lab: '15',
    answer: 'in-my-round-i-know',
    title: 'Following an unreachable leader',
    ticket:
      'The leader was partitioned away just as we started a fifth server. That server should have helped elect a new leader. Instead it tried to follow the old ' +
      'one, failed, started an election, and then tried to follow it again.',
    violated: ['A server never follows a leader that is gone.'],
    hints: [
      'Which servers send notifications to the fifth server, and what do they say? Which server sends none?',
      'Followers take a while to detect that their leader is gone. Until then, they keep reporting that they follow it.',
      'The file accepts an established leader in two places. Compare their conditions.',
    ],
    explanation:
      'A quorum can be right about whom it elected and wrong about whether that leader is still there. Apache ZooKeeper requires a notification from the leader itself, in ' +
      'checkLeader. A comment there explains that servers would otherwise elect a crashed leader over and over.',
  },
  {
    lab: '12',
    answer: 'newer-is-higher',
    title: 'Pipelining changes the results',
    ticket:
      'The same requests in the same order give different results, depending on whether the program waits for each reply or sends ' +
      'them all at once. It only happens when nodes are deleted and recreated.',
    violated: [
      'A request is validated against the state after all earlier transactions.',
      'A record is kept until its transaction is applied, and no longer.',
    ],
    holding: ['A multi is atomic: either all its steps take effect or none does.'],
    hints: [
      'Changes that are prepared but not yet applied to the tree are kept as records, and the next request is validated against them. Pipelining creates many. When are they removed?',
      'A node can have several records, and only the newest is looked up by path. How does the file decide whether that one is still needed?',
      'What is the version of a node that was deleted and recreated?',
    ],
    explanation:
      'A version counts the changes to one node, and a recreated node starts again at 0, so a higher version is not always newer. Compare zxids instead, or ' +
      'simply check whether it is the same record.',
  },
  {
    lab: '16',
    answer: 'epoch-first',
    title: 'Two power failures in one night',
    ticket:
      'The power failed twice that night, the second time just as the servers were restarting. In the morning, payouts that we had confirmed ' +
      'to our customers were gone. They are missing on all three servers, and no log shows an error.',
    violated: [
      "A learner's current epoch never claims more history than is durable on its disk.",
      'A transaction that one server applies is applied by all.',
    ],
    hints: [
      'The run ends when one server loses power. What is on its disk at that moment, and what will it claim in the next election?',
      "A server that joins a new leader persists two things: the leader's history and the leader's epoch. The next election compares both.",
      'If the power fails between the two writes, which one is safe to have on disk without the other?',
    ],
    explanation:
      'This is ZOOKEEPER-4643. A server that has the new epoch but not its history wins the election against servers that have the history, and makes ' +
      'them truncate it. Model checking found the bug, not a user: this kind of data loss leaves no trace in the logs. To watch it cost a whole ' +
      'ensemble a transaction: npm run sim -- --defect ZOOKEEPER-4643',
  },
];
