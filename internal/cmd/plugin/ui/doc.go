// Package ui renders fields, tables, figures and progress for terminals and pipes. It knows nothing of clusters.
package ui
