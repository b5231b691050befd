# The steps of traces/scenarios/weighted-quorum.ts. traces/README.md explains the fields.
title: Weights make one server a quorum
setting: Three servers form one group, with the weights 1, 1 and 3. Only `zoo3` starts, and a client connects to it.
steps:
  - on: zoo3
    caption: A `group` or `weight` key selects the hierarchical verifier, which every decision will then use.
    apache:
      at: QuorumPeerConfig.createQuorumVerifier
      calls: QuorumHierarchical.<init>
      thread: main
      show: { hierarchical: isHierarchical }
      marks:
        - { at: 648 QuorumHierarchical, note: 'Callers see only the interface, `QuorumVerifier`.' }
        - { at: 677 group, lines: 2, note: 'The caller has found these keys in zoo.cfg.' }
      folds: [{ at: 679 configBackwardCompatibilityMode, lines: 43 }]
    ours:
      file: 14-leader-election/quorum-config.ts
      at: readQuorum
      calls: QuorumHierarchical
      show: { groups: groups.size, weights: weights.size }
      marks: [{ at: new QuorumMaj }]
      folds:
        - { at: const servers, lines: 17 }
        - { at: // A weight that was left, lines: 3 }
        - { at: // An ensemble without voters, lines: 4 }

  - on: zoo3
    caption: The verifier adds up weights instead of counting servers, so the server's own vote, with 3 of 5, wins the
      election.
    apache:
      at: QuorumHierarchical.containsQuorum
      reads: QuorumHierarchical.serverWeight
      thread: QuorumPeer
      show: { server: sid, group: gid }
      marks:
        - { at: 345 serverWeight, note: '`expansion` holds the weight that the set has in each group: here, 3.' }
        - { at: 347 totalWeight, lines: 2 }
        - { at: 359 groupWeight, lines: 2, note: "3 is more than half of the group's total, 5." }
        - { at: 365 majGroupCounter, note: 'One group of one is a majority of the groups, so the result is true.' }
    ours:
      file: 14-leader-election/quorums.ts
      at: hasGroupQuorum
      before: 2 * ackedWeight
      show: { weight: ackedWeight, total: total }
      when: { weight: '3' }
      marks: [{ at: ackedWeight += weight }, { at: 2 * groupsWithQuorum.length }]

  - on: zoo3
    caption: The leader is a quorum by itself, so it decides the new epoch without waiting for a follower.
    apache:
      at: Leader.getEpochToPropose
      calls: QuorumPeer.setAcceptedEpoch
      thread: QuorumPeer
      show: { servers: connectingFollowers.map.size, new epoch: epoch }
      marks:
        - { at: 1474 containsQuorum, note: 'The set is {3}. With a majority verifier, this thread would have to wait.' }
        - { at: 1476 setAcceptedEpoch, note: "Writes the new epoch to the leader's disk." }
      folds: [{ at: 1464 waitingForNewEpoch, lines: 3 }, { at: 1479 start, lines: 15 }]
    ours:
      file: 29-zab/new-epoch.ts
      at: QuorumBarrier.add
      calls: onQuorum
      show: { servers: this.ids.size }
      marks:
        - { at: containsQuorum }
        - { at: onQuorum();, note: "Writes the new epoch to the leader's disk." }

  - on: zoo3
    caption: One ACK commits a write, which is safe because every quorum includes `zoo3`, but the ensemble stops if
      `zoo3` fails.
    apache:
      at: Leader.tryToCommit
      calls: Leader.commit
      thread: sync
      via: { kind: queue, name: queuedRequests, fromThread: prep }
      show: { zxid: zxid }
      marks:
        - at: 978 hasAllQuorums
          lines: 2
          note: The leader's own ACK is a quorum, so the method continues. The other two servers have only 2 of 5, and
            are never one.
        - { at: 1025 commit, note: 'The write is committed although it is on only one disk.' }
      folds: [{ at: 964 committed, lines: 14 }, { at: 982 commit, lines: 41 }, { at: 1029 pendingSyncs, lines: 5 }]
    ours:
      file: 17-leader/proposals.ts
      at: Proposals.processAck
      calls: commit
      show: { zxid: oldest.zxid }
      marks: [{ at: hasQuorumAck }]
    difference: Zoowalk has no sync thread, and counts its own ACK in the fsync's callback.
