/** The module that plugins/step-code.ts generates. */
declare module '@step-code' {
  const data: import('../plugins/step-code').StepCodeData;
  export default data;
}
