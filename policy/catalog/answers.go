package catalog

// AdverseAnswers are the rules of LLM that call a message unwanted. Where both are off, the model is not asked.
var AdverseAnswers = []string{"llm.fraud", "llm.spam"}
