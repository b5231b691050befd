import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Quorums',
  goal: 'Decide which sets of servers form a quorum, so that a network partition can never cause split brain.',
  file: 'quorums.ts',
  effortMinutes: [40, 80],
  after: [],
  points: 31,
  simulations: ['three-servers', 'latest-history', 'five-peers'],
  gaps: [
    {
      id: '14.1',
      title: 'Majority quorums',
      hints: [
        'Any two quorums must share a server. How large must a quorum of four servers be?',
        'Exactly half is not enough, because the other half would be a quorum too. And non-voters must not count.',
        'Count the voters in the set, and compare twice that count with the total number of voters. That avoids rounding.',
      ],
    },
    {
      id: '14.2',
      title: 'The weight of a vote',
      hints: [
        'There are three cases: a voter with a configured weight, a voter without one, and a non-voter.',
        '0 is a valid weight. How do `||` and `??` treat it?',
      ],
    },
    {
      id: '14.3',
      title: 'Validating groups and weights',
      hints: [
        'Iterate over the groups once and record the group of each server. How does that reveal a server in two groups, or in none?',
        'A server in two groups would count toward both, and so would its failure. Report the group in which it appears the second time.',
        'Then check each weight: does its server exist, is it negative, and is it a nonzero weight for an observer? Finally, does any participant have a nonzero weight?',
        'An error is an object with the offending key, such as `group.2`, and a clause that describes the problem. The wording is up to you.',
      ],
    },
    {
      id: '14.4',
      title: 'A quorum within one group',
      hints: [
        "This is a majority with weights: what is the combined weight of the members that have agreed, and what is the group's total weight?",
        'The set may contain servers from other groups, so iterate over the group.',
        'What happens if all weights in the group are 0? Zero is not more than half of zero.',
      ],
    },
    {
      id: '14.5',
      title: 'A majority of groups',
      hints: [
        'Ask the same question one level up: how many groups have a quorum, and out of how many?',
        'A group whose servers all have weight 0 can never have a quorum. If you counted it, it would act as a permanent vote against every decision.',
        'Summing the weights across all groups is not equivalent: two large groups could then outvote ten small ones.',
      ],
    },
    {
      id: '14.6',
      title: 'Failures tolerated',
      hints: [
        'Think like an adversary who wants to stop the ensemble with as few failures as possible. Which groups would you target, and how many?',
        'A group is blocked when its remaining servers have no quorum in it. In which order should its servers fail?',
        'Compute how many failures it takes to block each group. Leave out groups with zero weight. Blocking half of the rest, rounded up, stops the ensemble, so add up the smallest counts for that many groups and subtract one.',
      ],
    },
  ],
});
