import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'A new epoch',
  goal: 'Let a new leader begin so that no earlier one can do anything any more, and nothing that was acknowledged is lost.',
  file: 'new-epoch.ts',
  effortMinutes: [60, 120],
  after: ['14', '15'],
  points: 22,
  gaps: [
    {
      id: '29.1',
      title: 'When a quorum has done it',
      hints: [
        'How many servers there are does not help: `containsQuorum` of the verifier knows which sets of servers are enough.',
        'There are three states: no quorum yet, a quorum just now, a quorum long ago. In which of them is something to do?',
        'If `onQuorum` throws, the lines below it are not reached. What must stand there, so that nobody is told?',
      ],
    },
    {
      id: '29.2',
      title: 'The number of the new epoch',
      hints: [
        'Each who comes may have promised an epoch that the leader has never heard of. `maxAcceptedEpoch` is there to remember the latest.',
        'The number is decided in the `onQuorum` of the gathering: that is the one moment at which a quorum is there, and nobody knows.',
        'After `await this.joined.complete` the epoch is decided, whoever else has come meanwhile. Where does it stand, so that all are told the same?',
      ],
    },
    {
      id: '29.3',
      title: 'Who may follow',
      hints: [
        'First ask who need not be looked at: one whose promise does not count, and everybody once a quorum has promised.',
        'Epochs are compared first. Only in the same epoch does the longer log know more, and who knows just as much as the leader may follow.',
        'One that is refused must not be counted. One that does not count still waits for the others: `await` is for everybody.',
      ],
    },
    {
      id: '29.4',
      title: 'The leader asks for a promise',
      hints: [
        'Two of the methods above do the thinking. What is left is to say one thing and to hear one.',
        'The order: `getEpochToPropose`, send, `readPacket`, look at the type, `waitForEpochAck`. Each of them has to be over before the next one begins.',
        "`encodePacket({ type, … })` builds a packet, `decodePacket(record, 'learner')` reads the reply, and `unexpectedPacket` makes the error for a wrong type.",
      ],
    },
    {
      id: '29.5',
      title: 'The learner promises',
      hints: [
        'Compare the epoch of the leader with the one that this server has accepted. Each of the three cases has another end.',
        'Power may fail between any two lines. What would the leader believe, and what would this server remember?',
        '`setAccepted` changes `epochs.accepted`. Whoever compares with it afterwards finds the two equal, always.',
        'A promise says nothing about what this server has. So its current epoch stays as it is, and that is the one to tell.',
      ],
    },
  ],
});
