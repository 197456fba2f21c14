// Package brand has the name, logo and colour under which people see the service.
//
// brand.go checks names, and logo.go and svg.go check logos. colour.go derives readable colours from any one.
// mail.go writes a message with the logo inside it.
package brand
