import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'One who has promised',
  goal: 'Do the same as all others or nothing, though you, they, and the one who decides may die at any moment.',
  file: 'participant.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 20,
  gaps: [
    {
      id: '28.1',
      title: 'It is decided',
      hints: [
        'Three things: keep it, do it, say it. If the power fails between two of them, what do you know when you are back?',
        'Writing takes a while, and meanwhile the same decision may come again. Look a second time, when it is on the disk.',
        'Who asks again has not heard your answer. Say `done` again, though there is nothing left to do.',
      ],
    },
    {
      id: '28.2',
      title: 'Waiting',
      hints: [
        '`this.deps.clock.schedule(DECISION_REQUEST_INTERVAL_MS, …)` does something once. To do it again, schedule it again.',
        'How long may it go on? Whoever ends it by himself decides, and he has promised not to.',
      ],
    },
    {
      id: '28.3',
      title: 'A promise',
      hints: [
        'When you have said yes, you can’t go back. What if you have said it, and your disk does not know of it?',
        'While you write, another one may ask what became of the transaction, and be told that you have promised nothing. Look again before you say yes.',
      ],
    },
    {
      id: '28.4',
      title: 'Another one asks',
      hints: [
        'There are four cases: commit, abort, promised, and never heard of it.',
        'Both of you have promised. Does it help that there are two of you?',
        'You have never heard of it, so you have not said yes, and nobody can have decided to commit. But the question whether you can may still be on its way to you.',
      ],
    },
    {
      id: '28.5',
      title: 'After a crash',
      hints: [
        'Go through `this.deps.recoveredEntries` from the oldest on. What was done was only in memory.',
        'A promise may stand behind an abort, if both were written at the same time. Which of them counts?',
        'In the end some promises are left for which nothing was decided. You are as bound as before.',
      ],
    },
  ],
});
