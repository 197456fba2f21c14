package config

// HasMemoryLimit reports whether any source has set limits.memory, also to its default.
func (l *File) HasMemoryLimit() bool { return l.isSet("limits.memory") }
