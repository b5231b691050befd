/** The cases, from easy to hard. New ones come at the end: learners have found out something about the others. */
import type { BugCase } from './bug-case.js';

export const CASES: readonly BugCase[] = [
  {
    lab: '11',
    answer: 'touch-only-later',
    title: 'The lock of a dead worker',
    ticket:
      'Worker w1 lost its connection for a moment and came back with a shorter session time-out: 3 seconds, where it had 20. ' +
      'Then its machine lost power. Everybody who waited for its lock waited for 20 seconds, and not for 3.',
    hints: [
      'When did the server hear from the client for the last time, and which time-out was agreed on by then? When should the session have ended?',
      'The file keeps for each session the time at which it ends. Find what changes that time when a client is heard.',
      'A new time may be earlier than the old one.',
    ],
    explanation:
      'Apache ZooKeeper did it this way up to version 3.4: a time that was not later than the one before was taken for no news. ' +
      'As long as each client keeps its time-out that is true, which is why nobody noticed for years.',
  },
  {
    lab: '14',
    answer: 'half-is-enough',
    title: 'Two leaders',
    ticket:
      'We have four servers, two in each of two rooms. On Sunday the line between the rooms was cut for a minute. Both rooms went on, we were proud. ' +
      'On Monday half of the payouts of that minute were gone.',
    hints: [
      'Who leads at the end of the run, and who has elected each of them?',
      'The file decides whether a set of servers is a quorum. How many of four are one?',
      'Two quorums must always have a server in common. Two halves have none.',
    ],
    explanation:
      'One character, and two ensembles. It needs an even number of servers, cut right through the middle, so tests with three servers never ' +
      'see it. It is also why ensembles have three, five or seven: four bear the loss of one server, as three do.',
  },
  {
    lab: '02',
    answer: 'begins-alike',
    title: "News of other people's business",
    ticket:
      'Our screen follows /payout and everything below it. Now and then it shows something that has happened to /payout-archive. ' +
      'That belongs to another team, and nobody here has ever asked for it.',
    alsoViolated: [
      'A change wakes the watches that are about it, and no others.',
      'Both tables say the same, and nothing is left where nobody watches.',
    ],
    hints: [
      'Which paths does the client watch that was told too much? Of which path was it told?',
      'It has a watch for a node and all that is below it. Where does the file decide what is below a node?',
      'A path is a list of names, not of letters.',
    ],
    explanation:
      'Whoever compares paths as texts has to compare up to a slash. The same mistake lets a web server hand out /private-old to whoever may read ' +
      '/private, and a script that cleans up /tmp/job-1 take /tmp/job-10 along.',
  },
  {
    lab: '21',
    answer: 'creates-again',
    title: 'Waiting for nobody',
    ticket:
      'Nobody has the lock of /payout, and nobody gets it. Three workers stand in line; the first of them, w2, says that it is waiting. ' +
      'When we restart w2, all goes on. It happens on days on which the network is bad.',
    hints: [
      'Look at what w2 has created, and at what it has been told of that. Which answer was lost?',
      'When an answer is lost, the server may have done what it was asked. What does the file do next?',
      'Whoever creates a node again has to look first whether it is there already, and so it has to know it by its name.',
    ],
    explanation:
      'The second node waits for the first, and of the first nobody knows. A session that is well keeps both. So the name has to hold something by which ' +
      'its owner knows it again: Curator calls that protection, and kazoo does the same. Whatever is created with a number is in danger of it.',
  },
  {
    lab: '03',
    answer: 'hidden-for-good',
    title: 'Whoever looks is locked out',
    ticket:
      'Since noon w3 may not write into its own node any more. Nobody has changed the permissions: we have looked, they are as they always were. ' +
      'On another node the same happened, right after we had looked.',
    alsoViolated: ['An entry names somebody who can exist; auth names whoever asks, by what he has proved.'],
    hints: [
      'Take the node that is named at the end. Who has asked for what about it, since it last did what it should? One of them only wanted to see something.',
      'Who may not change a list is shown it without the hashes in it. Of whom is that list?',
      'What is hidden for the answer has to be hidden in a copy.',
    ],
    explanation:
      'A read that writes. The list is one object, and the server, the cache and the answer all point to it. Such bugs are found late, since to look at ' +
      'what is wrong is what makes it wrong.',
  },
  {
    lab: '27',
    answer: 'the-newest-first',
    title: 'Interrupted while cleaning up',
    ticket:
      'Old files are purged each night. Last night the machine went down in the middle of that. We have restored a snapshot that was still ' +
      'there, and the server started without complaint, with a gap of two hours.',
    alsoViolated: ['Whoever starts can rely on the snapshots that stay.'],
    hints: [
      'A snapshot is of use together with the logs that come after it. Which files are there at the end of the run, and which one is missing?',
      'All files that are deleted may be deleted. What is there when only some of them are?',
      'Which of the outdated files may go first, so that each snapshot that is left has all logs after it?',
    ],
    explanation:
      'Nothing wrong is deleted, and after a whole purge nobody can tell a difference. Only the order is wrong, and only an interruption shows ' +
      'it. Whoever deletes things that need each other begins with those that nothing else needs.',
  },
  {
    lab: '22',
    answer: 'the-clock-is-enough',
    title: 'Two payouts with one number',
    ticket:
      'Each payout has a number, made by the workers from their clock and from the number of the worker. Today two payouts had the same one. ' +
      'They were made by different workers, one of which had just been started. Its clock had been wrong, they say.',
    alsoViolated: [
      'What is between the old number in the node and the new one is reserved for the one who has moved it, and for nobody else.',
    ],
    hints: [
      'Two workers have had the same worker number, one after the other. What does the second one know of the times that the first has used?',
      'The node says up to which time everything is used. Compare what was read from it with what was written into it.',
      'A number that is reserved must be above the clock and above the node, whichever is later.',
    ],
    explanation:
      'Clocks go back: after a leap second, after a visit of NTP, on a machine whose battery is empty. Who makes ids from the time alone is right ' +
      'nearly always. So the last time that was used is written down where the next one finds it.',
  },
  {
    lab: '06',
    answer: 'chunk-is-ours',
    title: 'A length that nobody has sent',
    ticket:
      'When there is much to do, connections break, on this side and on that. The logs say: "Unreasonable length of a frame: -606348325 bytes". ' +
      'It is always this number. We have recorded the network: nobody sends it.',
    alsoViolated: ['What was not read yet is read next, even if its memory has been used for something else.'],
    hints: [
      'Write -606348325 as four bytes. That is no length, and no text either.',
      'The network uses the memory of a chunk again as soon as the chunk was handed over. Here it is filled with 0xdb at once, so that this shows.',
      'What becomes of half a frame at the end of a chunk? Where does it lie while it waits for the rest?',
    ],
    explanation:
      'On a quiet day each frame comes whole, and nothing has to wait. A view of memory looks like the bytes themselves, until somebody else ' +
      'writes there. The simulated network overwrites each chunk on purpose, since a real one does it only now and then.',
  },
  {
    lab: '10',
    answer: 'they-are-being-set',
    title: 'A worker that believes old news',
    ticket:
      'w1 follows the settings in /payout. Since last night it has paid by settings of last night. It is connected, it can read and write, and there ' +
      'is no error. Its network was bad for a second or two; others that had lost their connection once are well.',
    hints: [
      'How often does w1 connect? Compare what it sends right after each time.',
      'After a connection was lost, the client sets its watches again. What does the file do when that was not answered yet, and the connection breaks once more?',
      'What was sent on a connection that is gone has to be sent again.',
    ],
    explanation:
      'Reconnecting is tested by breaking a connection. Hardly anybody breaks it a second time, a few milliseconds later, while the first ' +
      'repair is under way. A flag that says "this is being done" needs somebody who takes it back when it was not.',
  },
  {
    lab: '15',
    answer: 'in-my-round-i-know',
    title: 'After somebody who is not there',
    ticket:
      'The leader was cut off, and just then a fifth server was started. It should have helped to elect another one. Instead it went after the old ' +
      'leader, failed, looked again, and went after it again.',
    hints: [
      'What does the fifth server hear, and from whom? From whom does it hear nothing?',
      'Those who follow notice only after a while that their leader is gone. Until then they say in good faith that they follow it.',
      'There are two places in which a leader is believed. Compare what each of them asks for.',
    ],
    explanation:
      'A quorum can be right about what it has decided, and wrong about what is true now. Apache ZooKeeper asks for a word of the leader itself, in ' +
      'checkLeader, and says in a comment there that servers would otherwise elect a dead one again and again.',
  },
  {
    lab: '12',
    answer: 'newer-is-higher',
    title: 'Only for those in a hurry',
    ticket:
      'The same requests, in the same order, with different answers: a program that waits for each answer is told one thing, and one that sends ' +
      'them all at once is told another. It shows only where nodes are deleted and made anew.',
    alsoViolated: ['A record does its work until its transaction is in the tree, and no longer.'],
    hints: [
      'What was decided and is not in the tree yet stands in records, and the next decision goes by them. In a hurry there are many. When are they let go?',
      'Of one node there may be several records. Only the newest is looked up by the path. How does the file find out that this one is still needed?',
      'Which version has a node that was deleted and created again?',
    ],
    explanation:
      'A version counts the changes of one node, and a new node begins at 0. So the higher version is not the newer one. The zxid would have told, or ' +
      'simply whether it is the same record.',
  },
  {
    lab: '16',
    answer: 'epoch-first',
    title: 'A night with two power cuts',
    ticket:
      'The power failed twice that night, once just as the servers were coming back. In the morning payouts were missing that had been confirmed ' +
      'to our customers. They are missing on all three servers, and there is no error in any log.',
    alsoViolated: ['All servers have the same transactions in the same order.'],
    hints: [
      'The run ends when the power of one server fails. What is on its disk then, and what does the server say of itself?',
      'Two things are written when a server joins a new leader: the history of that leader, and the number of its epoch. Who wins the next election goes by both.',
      'What may be on the disk alone if the power fails between the two?',
    ],
    explanation:
      'This is ZOOKEEPER-4643. A server with the new epoch and without its history wins the election against those that have the history, and makes ' +
      'them forget it. It was found by model checking, not by a user: whoever loses data this way finds nothing in the logs. To see a whole ' +
      'ensemble lose a transaction by it: npm run sim -- --defect ZOOKEEPER-4643',
  },
];
